/* Ways to a cluster's API: kubeconfigs with the files and programs that they name, a pod's own, and
 * EKS, also when EKS is silent. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "test.h"
#include "access.h"
#include "base/file.h"
#include "base/text.h"
#include "kubeconfig.h"
#include "stub_server.h"
#include "node_session.h"

#define PEM(label) "-----BEGIN " label "-----\nAAAA\n-----END " label "-----\n"
#define CA PEM("CERTIFICATE")
#define CA_DATA "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCkFBQUEKLS0tLS1FTkQgQ0VSVElGSUNBVEUtLS0tLQo="
#define TOKEN "Authorization: Bearer k8s-aws-v1."
#define ARN "arn:aws:eks:eu-west-1:123456789012:cluster/nocturnal"

enum { MINUTE_MS = 60 * 1000 };

static struct {
    uv_loop_t loop;
    struct stub_server server;
    struct kubernetes_access *access;
    uint64_t boottime_ms, wall_ms;
    bool closed;
    int eks_status; /* 0: never answers */
    const char *eks_name;
    char last_path[128], last_headers[2048];
} test;

static char directory[] = "/tmp/noctua-access-XXXXXX";

static struct outcome {
    bool done;
    unsigned count;
    struct error error;
    char server[512], authorization[2048], ca[256], certificate[256], key[256];
    char server_name[64], proxy[64];
    bool insecure;
} outcome;

static uint64_t test_boottime_ms(void *context) {
    (void)context;
    return test.boottime_ms;
}

static uint64_t test_wall_ms(void *context) {
    (void)context;
    return test.wall_ms;
}

static const struct clock test_clock = {test_boottime_ms, test_wall_ms, NULL};

static void write_file(const char *name, const char *text) {
    assert_int_equal(file_replace(name, text, strlen(text), NULL), ERROR_OK);
}

static bool answer(void *context, const struct stub_request *request, struct buffer *reply) {
    (void)context;
    (void)TEXT_COPY(test.last_path, request->path);
    (void)TEXT_COPY(test.last_headers, request->headers);
    if (strstr(request->headers, "20261123T22") != NULL) {
        stub_reply(reply, 403, "{\"message\": \"Signature not yet current: 1 is later than 2\"}");
    } else if (test.eks_status == 200) {
        char body[1024];
        (void)snprintf(body, sizeof body,
                       "{\"cluster\": {\"name\": \"nocturnal\", \"arn\": \"" ARN
                       "\", \"endpoint\": "
                       "\"https://%s.eks.test\", \"status\": \"ACTIVE\", \"certificateAuthority\": "
                       "{\"data\": \"" CA_DATA "\"}, \"tags\": {}}}",
                       test.eks_name);
        stub_reply(reply, 200, body);
    } else if (test.eks_status != 0) {
        stub_reply(reply, test.eks_status, "{\"message\": \"No cluster found for name: x.\"}");
    }
    return true;
}

static void create_access(void) {
    struct capacity_options options = {.loop = &test.loop,
                                       .clock = &test_clock,
                                       .aws =
                                           node_session(&test.loop, &test_clock, "n1", "eu-west-1"),
                                       .secrets = directory,
                                       .data = directory};
    assert_int_equal(kubernetes_access_create(&options, &test.access, NULL), ERROR_OK);
    aws_session_release(options.aws);
}

static void on_closed(void *context) {
    *(bool *)context = true;
}

static void close_access(void) {
    test.closed = false;
    kubernetes_access_close(test.access, on_closed, &test.closed);
    run_until(&test.loop, &test.closed);
}

static int set_up(void **state) {
    (void)state;
    memset(&test, 0, sizeof test);
    test.boottime_ms = 1000;
    test.wall_ms = STUB_DATE_MS;
    test.eks_status = 200;
    test.eks_name = "a";
    uv_loop_init(&test.loop);
    stub_server_start(&test.server, &test.loop, answer, NULL);
    setenv("AWS_ENDPOINT_URL", test.server.url, 1);
    setenv("AWS_ACCESS_KEY_ID", "AKIDEXAMPLE", 1);
    setenv("AWS_SECRET_ACCESS_KEY", "secret", 1);
    create_access();
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    close_access();
    stub_server_stop(&test.server);
    uv_run(&test.loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&test.loop), 0);
    static const char *const files[] = {
        "kube", "ca.crt", "key.pem", "token", "plugin", "runs", "eks-eu-west-1-nocturnal.json"};
    for (size_t i = 0; i < ARRAY_LENGTH(files); i++) {
        (void)unlink(files[i]);
    }
    return 0;
}

static int make_directory(void **state) {
    (void)state;
    return mkdtemp(directory) == NULL ? -1 : chdir(directory);
}

static int remove_directory(void **state) {
    (void)state;
    return rmdir(directory);
}

static void copy(char *to, size_t to_size, const char *text) {
    assert_true(text_copy(to, to_size, text == NULL ? "" : text));
}
#define COPY(array, text) copy(array, sizeof(array), text)

static void on_connection(void *context, const struct error *error,
                          const struct kubernetes_connection *connection) {
    (void)context;
    assert_true((error == NULL) != (connection == NULL));
    outcome.done = true;
    outcome.count++;
    if (connection == NULL) {
        outcome.error = error != NULL ? *error : outcome.error;
        return;
    }
    COPY(outcome.server, connection->server);
    COPY(outcome.authorization, connection->authorization);
    COPY(outcome.ca, connection->tls.ca);
    COPY(outcome.certificate, connection->tls.certificate);
    COPY(outcome.key, connection->tls.key);
    COPY(outcome.server_name, connection->tls.server_name);
    COPY(outcome.proxy, connection->tls.proxy);
    outcome.insecure = connection->tls.insecure;
}

static void begin(const char *cluster, const char *region, bool refused) {
    struct kubernetes_location place = {.context = ""};
    COPY(place.cluster, cluster);
    COPY(place.kubeconfig, cluster[0] == '\0' ? "file:kube" : "");
    COPY(place.region, region);
    outcome = (struct outcome){.done = false};
    kubernetes_access_get(test.access, &place, refused, on_connection, NULL);
}

static void get(const char *cluster, bool refused) {
    begin(cluster, "eu-west-1", refused);
    run_until(&test.loop, &outcome.done);
    assert_int_equal(outcome.count, 1);
}

static void assert_good(void) {
    assert_string_equal(outcome.error.message, "");
}

static void assert_fails(const char *cluster, enum error_code code, const char *words) {
    get(cluster, false);
    assert_int_equal(outcome.error.code, code);
    if (strstr(outcome.error.message, words) == NULL) {
        fail_msg("%s", outcome.error.message);
    }
}

/* --- kubeconfigs ---------------------------------------------------------------------------- */

static void write_kubeconfig(const char *cluster, const char *user) {
    char text[4096];
    (void)snprintf(text, sizeof text,
                   "current-context: a\ncontexts: [{name: a, context: {cluster: c, user: u}}]\n"
                   "clusters: [{name: c, cluster: {server: 'https://api.test:6443'%s}}]\n"
                   "users:\n- name: u\n  user:\n    %s\n",
                   cluster, user);
    write_file("kube", text);
}

TEST(test_files_of_a_kubeconfig, set_up, tear_down) {
    write_kubeconfig(
        ", certificate-authority: ca.crt, tls-server-name: api, proxy-url: 'http://p:1'",
        "{client-certificate-data: " CA_DATA ", client-key: ./key.pem, "
        "tokenFile: token}");
    write_file("ca.crt", "\xef\xbb\xbfsubject: x\r\n" CA);
    write_file("key.pem", PEM("PRIVATE KEY"));
    write_file("token", " abc\r\n\n");
    get("", false);
    assert_good();
    assert_string_equal(outcome.server, "https://api.test:6443");
    assert_string_equal(outcome.ca, "\xef\xbb\xbfsubject: x\r\n" CA);
    assert_string_equal(outcome.certificate, CA);
    assert_string_equal(outcome.key, PEM("PRIVATE KEY"));
    assert_string_equal(outcome.authorization, "Authorization: Bearer abc");
    assert_string_equal(outcome.server_name, "api");
    assert_string_equal(outcome.proxy, "http://p:1");
    write_file("token", "def\n"); /* it is exchanged */
    get("", false);
    assert_string_equal(outcome.authorization, "Authorization: Bearer def");
    write_kubeconfig(", insecure-skip-tls-verify: true", "{username: me, password: 'a:b'}");
    get("", false);
    assert_string_equal(outcome.authorization, "Authorization: Basic bWU6YTpi");
    assert_true(outcome.insecure);
    assert_string_equal(outcome.ca, "");
}

TEST(test_wrong_files_of_a_kubeconfig, set_up, tear_down) {
    char *large = malloc(KUBECONFIG_SIZE_MAX + 2);
    memset(large, '\n', KUBECONFIG_SIZE_MAX + 1);
    large[KUBECONFIG_SIZE_MAX + 1] = '\0';
    assert_fails("", ERROR_NOT_FOUND, "/kube: No such file");
    write_file("kube", large);
    free(large);
    assert_fails("", ERROR_LIMIT, "/kube is larger than 1 MiB");
    write_kubeconfig(", certificate-authority: none.crt", "{token: a}");
    assert_fails("", ERROR_NOT_FOUND, "/none.crt: No such file");
    write_kubeconfig(", certificate-authority: kube", "{token: a}");
    assert_fails("", ERROR_INVALID, "/kube isn't valid PEM");
    write_kubeconfig(", certificate-authority-data: AAAA", "{token: a}");
    assert_fails("", ERROR_INVALID,
                 "kubeconfig kube: `certificate-authority-data` is no PEM in base64");
    write_kubeconfig("", "{tokenFile: token}");
    write_file("token", "two words\n");
    assert_fails("", ERROR_INVALID, "/token holds no token");
}

#define EXEC_API "client.authentication.k8s.io/v1"

static void write_plugin(const char *status) {
    char script[2048];
    (void)snprintf(script, sizeof script,
                   "#!/bin/sh\necho \"$1 $A $KUBERNETES_EXEC_INFO\" >>runs\ncat <<'E'\n"
                   "{\"kind\": \"ExecCredential\", \"apiVersion\": \"" EXEC_API
                   "\", \"status\": %s}\nE\n",
                   status);
    write_file("plugin", script);
    assert_int_equal(chmod("plugin", 0700), 0);
}

static unsigned count_runs(char last[512]) {
    unsigned count = 0;
    FILE *file = fopen("runs", "r");
    while (file != NULL && fgets(last, 512, file) != NULL) {
        count++;
    }
    if (file != NULL) {
        (void)fclose(file);
    }
    return count;
}

TEST(test_exec, set_up, tear_down) {
    char run[512];
    setenv("A", "outside", 1);
    write_kubeconfig(", certificate-authority-data: " CA_DATA,
                     "{exec: {command: ./plugin, args: [x y], env: [{name: A, value: inside}], "
                     "apiVersion: " EXEC_API ", provideClusterInfo: true}}");
    write_plugin("{\"token\": \"one\", \"expirationTimestamp\": \"2026-11-23T21:11:05Z\"}");
    get("", false);
    assert_good();
    assert_string_equal(outcome.authorization, "Authorization: Bearer one");
    assert_int_equal(count_runs(run), 1);
    assert_string_equal(run, "x y inside {\"apiVersion\":\"" EXEC_API
                             "\",\"kind\":\"ExecCredential\",\"spec\":{"
                             "\"cluster\":{\"certificate-authority-data\":\"" CA_DATA
                             "\",\"server\":\"https://api.test:6443\"},\"interactive\":false}}\n");
    test.boottime_ms += 5 * MINUTE_MS; /* it lives for 8 */
    get("", false);
    assert_int_equal(count_runs(run), 1);
    write_plugin("{\"clientCertificateData\": \"C\", \"clientKeyData\": \"K\"}");
    test.boottime_ms += 2 * MINUTE_MS; /* the next one comes while this one is good */
    get("", false);
    assert_string_equal(outcome.authorization, "Authorization: Bearer one");
    uv_run(&test.loop, UV_RUN_NOWAIT);
    test.boottime_ms += MINUTE_MS;
    get("", false);
    assert_int_equal(count_runs(run), 2);
    assert_string_equal(outcome.authorization, "");
    assert_string_equal(outcome.certificate, "C");
    assert_string_equal(outcome.key, "K");
    test.boottime_ms += MINUTE_MS;
    get("", true);
    assert_int_equal(count_runs(run), 3);
    get("", true); /* not again and again */
    assert_int_equal(count_runs(run), 3);
}

TEST(test_exec_fails, set_up, tear_down) {
    write_kubeconfig("", "{exec: {command: ./plugin, apiVersion: " EXEC_API "}}");
    assert_fails("", ERROR_UNAVAILABLE, "the kubeconfig's `exec`, ./plugin: it can't be started: ");
    write_plugin("{}");
    assert_fails("", ERROR_PROTOCOL, "neither a token nor a client certificate");
    write_plugin("{\"token\": \"a\", \"expirationTimestamp\": \"soon\"}");
    assert_fails("", ERROR_PROTOCOL, "its expirationTimestamp is no time");
    write_kubeconfig("", "{exec: {command: ./plugin, apiVersion: " EXEC_API "beta1}}");
    assert_fails("", ERROR_PROTOCOL, "it answers with " EXEC_API ": write that as `apiVersion`");
    write_kubeconfig("", "{exec: {command: sleep, args: ['60'], apiVersion: " EXEC_API "}}");
    begin("", "", false);
    close_access();
    assert_true(outcome.done);
    assert_int_equal(outcome.error.code, ERROR_CANCELLED);
    create_access();
}

/* --- a pod ---------------------------------------------------------------------------------- */

TEST(test_in_cluster, set_up, tear_down) {
    unsetenv("KUBERNETES_SERVICE_HOST");
    assert_fails("in-cluster", ERROR_NOT_FOUND, "this node runs in no Kubernetes cluster");
    setenv("KUBERNETES_SERVICE_HOST", "fd00::1", 1);
    setenv("KUBERNETES_SERVICE_PORT", "443", 1);
    write_file("token", "abc");
    write_file("ca.crt", CA);
    outcome = (struct outcome){.done = false};
    in_cluster_login(directory, on_connection, NULL);
    assert_good();
    assert_string_equal(outcome.server, "https://[fd00::1]:443");
    assert_string_equal(outcome.authorization, "Authorization: Bearer abc");
    assert_string_equal(outcome.ca, CA);
    setenv("KUBERNETES_SERVICE_HOST", "10.0.0.1", 1);
    in_cluster_login(directory, on_connection, NULL);
    assert_string_equal(outcome.server, "https://10.0.0.1:443");
    assert_int_equal(unsetenv("KUBERNETES_SERVICE_HOST"), 0);
}

/* --- EKS ------------------------------------------------------------------------------------ */

TEST(test_eks, set_up, tear_down) {
    char first[sizeof outcome.authorization];
    get("eks/nocturnal", false);
    assert_good();
    assert_string_equal(test.last_path, "/clusters/nocturnal");
    assert_non_null(strstr(test.last_headers, "/eu-west-1/eks/aws4_request"));
    assert_string_equal(outcome.server, "https://a.eks.test");
    assert_string_equal(outcome.ca, CA);
    assert_true(
        text_starts_with(outcome.authorization, TOKEN "aHR0cHM6Ly9zdHMuZXUtd2VzdC0xLmFtYXpv"));
    COPY(first, outcome.authorization);
    test.boottime_ms += 12 * MINUTE_MS; /* still good, but EKS is asked again */
    test.wall_ms += 12 * MINUTE_MS;
    test.eks_name = "b";
    get("eks/nocturnal", false);
    assert_string_equal(outcome.server, "https://a.eks.test");
    assert_string_equal(outcome.authorization, first);
    while (test.server.requests < 2) {
        uv_run(&test.loop, UV_RUN_ONCE);
    }
    test.boottime_ms += 2 * MINUTE_MS;
    test.wall_ms += 2 * MINUTE_MS;
    for (int i = 0; i < 1000 && !text_equal(outcome.server, "https://b.eks.test"); i++) {
        get("eks/nocturnal", false);
    }
    assert_string_equal(outcome.server, "https://b.eks.test");
    assert_string_not_equal(outcome.authorization, first);
    assert_int_equal(test.server.requests, 2);
    COPY(first, outcome.authorization);
    test.wall_ms += 1000;
    get("eks/nocturnal", true);
    assert_string_not_equal(outcome.authorization, first);
}

/* This machine's clock is an hour ahead: AWS refuses the first question, and the token is dated as
 * AWS wants it. */
TEST(test_eks_token_by_the_clock_of_aws, set_up, tear_down) {
    struct buffer url;
    test.wall_ms = STUB_DATE_MS + (uint64_t)60 * MINUTE_MS;
    get("eks/nocturnal", false);
    assert_good();
    assert_int_equal(test.server.requests, 2);
    char *token = outcome.authorization + strlen(TOKEN);
    token[strlen(token) / 4 * 4] = '\0';
    buffer_init(&url, 0);
    assert_true(base64_decode(token, &url));
    assert_non_null(strstr(url.data, "&X-Amz-Date=20261123T210305Z&"));
    buffer_finish(&url);
}

TEST(test_eks_is_silent, set_up, tear_down) {
    get(ARN, false);
    assert_good();
    close_access();
    test.eks_status = 0;
    create_access(); /* a restart */
    get(ARN, false);
    assert_good();
    assert_string_equal(outcome.server, "https://a.eks.test");
    assert_string_equal(outcome.ca, CA);
    test.boottime_ms += (uint64_t)3 * 24 * 60 * MINUTE_MS;
    get("eks/nocturnal", false); /* the same cluster by another name, from the file */
    assert_string_equal(outcome.server, "https://a.eks.test");
}

TEST(test_a_damaged_address_of_eks_is_not_used, set_up, tear_down) {
    char text[256] = "";
    get(ARN, false);
    close_access();
    FILE *file = fopen("eks-eu-west-1-nocturnal.json", "r+");
    assert_true(fread(text, 1, sizeof text - 1, file) > 0);
    assert_int_equal(fseek(file, strstr(text, "a.eks.test") - text, SEEK_SET), 0);
    assert_int_equal(fputc('c', file), 'c');
    assert_int_equal(fclose(file), 0);
    create_access();
    get(ARN, false);
    assert_string_equal(outcome.server, "https://a.eks.test");
}

TEST(test_eks_refuses, set_up, tear_down) {
    test.eks_status = 404;
    assert_fails("eks/nocturnal", ERROR_NOT_FOUND,
                 "EKS in eu-west-1: HTTP status 404: No cluster found for name: x.");
    test.eks_status = 200;
    assert_fails("arn:aws:eks:eu-west-1:999999999999:cluster/nocturnal", ERROR_DENIED,
                 "this node's AWS credentials find another cluster: " ARN);
    assert_fails("eks/no/name", ERROR_INVALID, "cluster: 'eks/no/name' is not eks/NAME");
    begin("eks/nocturnal", "hetzner-fsn-1", false);
    assert_string_equal(
        outcome.error.message,
        "'hetzner-fsn-1' is no region of AWS's: write the cluster's ARN, or a kubeconfig");
    test.eks_name = "x y";
    assert_fails("eks/nocturnal", ERROR_INVALID, "the EKS cluster's address: ");
}

TEST(test_close_ends_what_waits, set_up, tear_down) {
    test.eks_status = 0;
    begin("eks/nocturnal", "eu-west-1", false);
    while (test.server.requests == 0) {
        uv_run(&test.loop, UV_RUN_ONCE);
    }
    close_access();
    assert_int_equal(outcome.count, 1);
    assert_int_equal(outcome.error.code, ERROR_CANCELLED);
    create_access();
    begin("eks/nocturnal", "eu-west-1", false); /* for its keys */
    close_access();
    assert_int_equal(outcome.count, 1);
    assert_int_equal(outcome.error.code, ERROR_CANCELLED);
    create_access();
}

int main(void) {
    return test_run_all(make_directory, remove_directory);
}
