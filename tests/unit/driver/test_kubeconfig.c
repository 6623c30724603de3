/* Kubeconfigs as tools write them and people change them: what is taken, and what is said of the
 * rest. */
#include <stdio.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "kubeconfig.h"

static struct kubeconfig config;
static struct error error;

static enum error_code read_text(const char *text, const char *context) {
    error = (struct error){.code = ERROR_OK};
    kubeconfig_finish(&config);
    return kubeconfig_read(text, strlen(text), "kube", context, &config, &error);
}

static void assert_reads(const char *text, const char *context) {
    if (read_text(text, context) != ERROR_OK) {
        fail_msg("%s", error.message);
    }
}

static void assert_fails(const char *text, enum error_code code, const char *message) {
    assert_int_equal(read_text(text, ""), code);
    assert_string_equal(error.message, message);
    assert_int_equal(error.code, code);
}

static int forget(void **state) {
    (void)state;
    kubeconfig_finish(&config);
    return 0;
}

#define HEAD "apiVersion: v1\nkind: Config\ncurrent-context: prod\n"
#define CONTEXTS "contexts:\n- name: prod\n  context: {cluster: c, user: u, namespace: n}\n"
#define CLUSTERS "clusters:\n- name: c\n  cluster: {server: 'https://api.test:6443/'}\n"
#define USERS "users:\n- name: u\n  user: {token: abc}\n"

/* As `aws eks update-kubeconfig` writes it. */
static const char eks[] = HEAD "clusters:\n"
                               "- cluster:\n"
                               "    certificate-authority-data: LS0t\n"
                               "    server: https://ABC.gr7.eu-west-1.eks.amazonaws.com\n"
                               "  name: arn:aws:eks:eu-west-1:123456789012:cluster/c\n"
                               "contexts:\n"
                               "- context:\n"
                               "    cluster: arn:aws:eks:eu-west-1:123456789012:cluster/c\n"
                               "    user: me\n"
                               "  name: prod\n"
                               "preferences: {}\n"
                               "users:\n"
                               "- name: me\n"
                               "  user:\n"
                               "    exec:\n"
                               "      apiVersion: client.authentication.k8s.io/v1beta1\n"
                               "      args:\n"
                               "      - --region\n"
                               "      - eu-west-1\n"
                               "      command: aws\n"
                               "      env:\n"
                               "      - name: AWS_PROFILE\n"
                               "        value: prod\n"
                               "      interactiveMode: IfAvailable\n"
                               "      provideClusterInfo: false\n";

TEST(test_exec) {
    assert_reads(eks, "");
    assert_string_equal(config.server, "https://ABC.gr7.eu-west-1.eks.amazonaws.com");
    assert_string_equal(config.ca_data, "LS0t");
    assert_string_equal(config.exec.command, "aws");
    assert_string_equal(config.exec.api_version, "client.authentication.k8s.io/v1beta1");
    assert_int_equal(config.exec.argument_count, 2);
    assert_string_equal(config.exec.arguments[1], "eu-west-1");
    assert_int_equal(config.exec.variable_count, 1);
    assert_string_equal(config.exec.variables[0].name, "AWS_PROFILE");
    assert_string_equal(config.exec.variables[0].value, "prod");
    assert_false(config.exec.wants_cluster);
}

TEST(test_json_and_every_key) {
    assert_reads(
        "{\"current-context\": \"a\", \"clusters\": [{\"name\": \"c\", \"cluster\": {\n"
        "\t\"server\": \"https://[::1]:6443/k8s/\", \"certificate-authority\": \"ca.crt\",\n"
        "\t\"tls-server-name\": \"api\", \"proxy-url\": \"http://p:1\"}}],\n"
        "\"contexts\": [{\"name\": \"a\", \"context\": {\"cluster\": \"c\", \"user\": \"u\"}}, "
        "{\"name\": \"b\", \"context\": {\"cluster\": \"c\", \"user\": \"v\"}}],\n"
        "\"users\": [{\"name\": \"u\", \"user\": {\"client-certificate\": \"c.crt\", "
        "\"client-key-data\": \"Sw==\", \"token\": null}},\n"
        "{\"name\": \"v\", \"user\": {\"username\": \"me\", \"password\": \"a b\"}}]}\n",
        "");
    assert_string_equal(config.server, "https://[::1]:6443/k8s");
    assert_string_equal(config.ca_file, "ca.crt");
    assert_string_equal(config.server_name, "api");
    assert_string_equal(config.proxy, "http://p:1");
    assert_string_equal(config.certificate_file, "c.crt");
    assert_string_equal(config.key_data, "Sw==");
    assert_true(config.token == NULL && config.exec.command == NULL && !config.insecure);
}

TEST(test_contexts) {
    static const char text[] =
        HEAD CLUSTERS USERS "- name: v\n  user: {username: me, tokenFile: ''}\n"
                            "contexts:\n- name: prod\n  context: {cluster: c, user: u}\n"
                            "- name: other\n  context: {cluster: c, user: v, namespace: shop}\n";
    assert_reads(text, "");
    assert_string_equal(config.token, "abc");
    assert_null(config.namespace);
    assert_reads(text, "other");
    assert_string_equal(config.namespace, "shop");
    assert_string_equal(config.username, "me");
    assert_null(config.token);
    assert_int_equal(read_text(text, "othr"), ERROR_NOT_FOUND);
    assert_string_equal(error.message, "kube: no context othr: did you mean other?");
}

TEST(test_servers) {
    static const struct {
        const char *server, *read;
    } table[] = {
        {"https://1.2.3.4", "https://1.2.3.4"},
        {"api.test:6443", "https://api.test:6443"},
        {"http://127.0.0.1:8001", "http://127.0.0.1:8001"},
        {"https://api.test/k8s/clusters/c-1///", "https://api.test/k8s/clusters/c-1"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(table); i++) {
        char text[1024];
        (void)snprintf(text, sizeof text,
                       HEAD CONTEXTS USERS "clusters:\n- name: c\n  cluster:\n    server: %s\n",
                       table[i].server);
        assert_reads(text, "");
        assert_string_equal(config.server, table[i].read);
    }
    /* kubectl proxy asks nobody who he is. */
    assert_reads(HEAD "contexts: [{name: prod, context: {cluster: c}}]\n"
                      "clusters: [{name: c, cluster: {server: 'http://localhost:8001'}}]\n",
                 "");
}

TEST(test_as_people_save_it) {
    char windows[1024] = "\xef\xbb\xbf", *to = windows + 3;
    for (const char *from = HEAD CONTEXTS CLUSTERS USERS; *from != '\0'; from++) {
        if (*from == '\n') {
            *to++ = '\r';
        }
        *to++ = *from;
    }
    *to = '\0';
    assert_reads(windows, "");
    assert_string_equal(config.token, "abc");
}

#define AFTER_HEAD(text) HEAD CONTEXTS CLUSTERS "users:\n- name: u\n  user:\n" text

TEST(test_mistakes) {
    static const struct {
        const char *text;
        enum error_code code;
        const char *message;
    } table[] = {
        {"", ERROR_INVALID, "kube: it is no kubeconfig: there are no `clusters` in it"},
        {"hello", ERROR_INVALID, "kube: it is no kubeconfig: there are no `clusters` in it"},
        {CONTEXTS CLUSTERS USERS, ERROR_INVALID,
         "kube: it has no `current-context`: name the context beside the kubeconfig"},
        {"current-context: ''\n" CONTEXTS CLUSTERS USERS, ERROR_INVALID,
         "kube:1: it has no `current-context`: name the context beside the kubeconfig"},
        {"current-context: prd\n" CONTEXTS CLUSTERS USERS, ERROR_NOT_FOUND,
         "kube:1: no context prd: did you mean prod?"},
        {"current-context: \xe2\x80\x9cprod\xe2\x80\x9d\n" CONTEXTS CLUSTERS USERS, ERROR_NOT_FOUND,
         "kube:1: a curly quote (U+201C): type \" or '"},
        {HEAD "contexts: [{name: prod, context: {cluster: d, user: u}}]\n" CLUSTERS USERS,
         ERROR_NOT_FOUND, "kube:4: no cluster d: there are c"},
        {HEAD "contexts: [{name: prod, context: {cluster: c, user: w}}]\n" CLUSTERS USERS,
         ERROR_NOT_FOUND, "kube:4: no user w: there are u"},
        {HEAD "contexts: [{name: prod, context: {cluster: c}}]\n" CLUSTERS USERS, ERROR_INVALID,
         "kube:4: the context 'prod' names no `user`"},
        {HEAD CONTEXTS USERS "clusters: [{name: c, cluster: {server: 'http://10.0.0.1'}}]\n",
         ERROR_INVALID, "kube:10: `server`: http is for this machine only, use https"},
        {HEAD CONTEXTS USERS "clusters: [{name: c, cluster: {srver: 'https://x'}}]\n",
         ERROR_INVALID, "kube:10: the cluster has no `server`: write https://HOST:PORT"},
        {AFTER_HEAD("    auth-provider: {name: gcp}\n"), ERROR_UNSUPPORTED,
         "kube:13: Kubernetes has dropped `auth-provider`: use `exec` (gke-gcloud-auth-plugin, "
         "kubelogin), or a service account's token"},
        {AFTER_HEAD("    {}\n"), ERROR_INVALID,
         "kube:13: the user 'u' has no credentials: a token, a client certificate or `exec`"},
        {AFTER_HEAD("    client-key: x\n"), ERROR_INVALID,
         "kube:13: the user 'u' has a client key, but no client certificate"},
        {AFTER_HEAD("    token: REDACTED\n"), ERROR_INVALID,
         "kube:13: `token` was left out: write the file with kubectl config view --raw"},
        {AFTER_HEAD("    token: a b\n"), ERROR_INVALID,
         "kube:13: `token` has a blank or a strange character in it: copy it again"},
        {AFTER_HEAD("    token: \xe2\x80\x9c"
                    "abc\xe2\x80\x9d\n"),
         ERROR_INVALID, "kube:13: a curly quote (U+201C): type \" or '"},
        {AFTER_HEAD("    token: [a]\n"), ERROR_INVALID, "kube:13: `token` must be one value"},
        {AFTER_HEAD("\ttoken: a\n"), ERROR_INVALID, "kube:13: a tab: indent with spaces"},
        {AFTER_HEAD("    token: a\n    as: admin\n"), ERROR_UNSUPPORTED,
         "kube:14: `as` isn't supported: log in as that user"},
        {AFTER_HEAD(
             "    exec: {command: aws, apiVersion: client.authentication.k8s.io/v1alpha1}\n"),
         ERROR_UNSUPPORTED,
         "kube:13: the `apiVersion` of `exec` must be client.authentication.k8s.io/v1 or v1beta1: "
         "update the program `command`, and let it write the kubeconfig again"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(table); i++) {
        assert_fails(table[i].text, table[i].code, table[i].message);
    }
}

int main(void) {
    return test_run_all(NULL, forget);
}
