/* `kubernetes: {...}` of a capacity: what is kept of it, what is read again, what is refused. */
#include "settings.h"
#include "spec_scene.h"

/* A capacity in place of the good spec's owner, in line 8. */
static const char owner[] = "    owner: platform\n";
static const char before[] = "    capacity: {app: {kubernetes: ";

static enum error_code parse_section(const char *section) {
    struct buffer lines = {0};
    buffer_append_format(&lines, "%s%s}}\n", before, section);
    enum error_code code = parse_changed(owner, lines.data);
    buffer_finish(&lines);
    return code;
}

TEST(each_form_has_one_text) {
    static const struct {
        const char *section, *settings;
    } rows[] = {
        {"{cluster: eks/nocturnal, namespace: nocturnal, deployment: nocturnal-app}",
         "cluster eks/nocturnal\nnamespace nocturnal\ndeployment nocturnal-app\n"},
        {"{deployment: $service-app, cluster: eks/nocturnal, namespace: $service, context: null}",
         "cluster eks/nocturnal\nnamespace nocturnal\ndeployment nocturnal-app\n"},
        {"{role: 'arn:aws:iam::1:role/a', external_id: xy, cluster: eks/a, statefulset: b}",
         "cluster eks/a\nnamespace default\nstatefulset b\nrole arn:aws:iam::1:role/a\n"
         "external_id xy\n"},
        {"{cluster: eks/a, namespace: default, deployment: b}",
         "cluster eks/a\nnamespace default\ndeployment b\n"},
        {"{statefulset: a.b-$region, cluster: in-cluster}",
         "cluster in-cluster\nnamespace default\nstatefulset a.b-$region\n"},
        {"{kubeconfig: file:kube-$region, context: 'Admin of $region @ $service', deployment: a}",
         "kubeconfig file:kube-$region\ncontext Admin of $region @ nocturnal\nnamespace default\n"
         "deployment a\n"},
        {"{cluster: 'arn:aws-cn:eks:$region:111122223333:cluster/A_1', deployment: a}",
         "cluster arn:aws-cn:eks:$region:111122223333:cluster/A_1\nnamespace default\n"
         "deployment a\n"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_int_equal(parse_section(rows[i].section), ERROR_OK);
        if (findings.count > 0) {
            print_findings();
        }
        assert_int_equal(findings.count, 0);
        assert_int_equal(spec->services[0].capacity[0].kind, KIND_KUBERNETES);
        assert_string_equal(spec->services[0].capacity[0].settings, rows[i].settings);
    }
}

/* Exactly one finding each, at the place of `at` in the section. */
TEST(mistakes_are_told) {
#define ONE_FOR_ALL "this is one object for us-east-1 and us-west-2"
#define SWAPPED "the value for us-east-1 names us-west-2"
#define LETTERS_16 "abcdefghijklmnop"
#define LETTERS_64 LETTERS_16 LETTERS_16 LETTERS_16 LETTERS_16
#define LETTERS_256 LETTERS_64 LETTERS_64 LETTERS_64 LETTERS_64
    static const struct {
        const char *section, *at, *words;
    } rows[] = {
        {"{deployment: a}", NULL,
         "kubernetes needs 'cluster' (eks/NAME, an EKS cluster's ARN, in-cluster) or 'kubeconfig'"},
        {"{cluster: eks/a, kubeconfig: file:a, deployment: a}", "kubeconfig",
         "kubeconfig: `cluster` says already which one it is"},
        {"{cluster: eks/a}", NULL, "kubernetes needs 'deployment' or 'statefulset'"},
        {"{cluster: eks/a, deployment: a, statefulset: b}", "statefulset",
         "make two capacities of them"},
        {"{cluster: eks/a, deployment: a, context: b}", "context",
         "context: only with `kubeconfig`"},
        {"{cluster: eks/a, deploymnt: a, deployment: b}", "deploymnt", "did you mean 'deployment'"},
        {"{cluster: eks/a, deployment: a, role: admin}", "admin", "is not a role's ARN"},
        {"{cluster: eks/a, deployment: a, external_id: xy}", "external", "only with `role`"},
        {"{cluster: in-cluster, deployment: a, role: 'arn:aws:iam::1:role/a'}", "role",
         "role: only for an EKS cluster"},
        {"{kubeconfig: file:a, deployment: a, role: 'arn:aws:iam::1:role/a'}", "role",
         "role: only for an EKS cluster"},
        {"[a]", "[", "kubernetes: keys and values are wanted here"},
        {"{cluster: nocturnal, deployment: a}", "nocturnal",
         "cluster: 'nocturnal' is not eks/NAME, an EKS cluster's ARN or in-cluster; for any other "
         "cluster write `kubeconfig: file:NAME`"},
        {"{cluster: eks/-a, deployment: a}", "eks", "cluster: 'eks/-a' is not"},
        {"{cluster: 'arn:aws:eks:$region:1:cluster/a', deployment: a}", "'", "is not eks/NAME"},
        {"{cluster: 'arn:aws:ecs:$region:111122223333:cluster/a', deployment: a}", "'",
         "is not eks/NAME"},
        {"{cluster: [a], deployment: a}", "[", "cluster: a single value is wanted here"},
        {"{kubeconfig: ~/.kube/config, deployment: a}", "~",
         "kubeconfig: write file:NAME; NAME is a file in the secrets directory"},
        {"{kubeconfig: env:KUBE, deployment: a}", "env", "kubeconfig: write file:NAME"},
        {"{kubeconfig: file:../$region, deployment: a}", "file", "kubeconfig: write file:NAME"},
        {"{kubeconfig: file:$region, context: \"a\\nb\", deployment: a}", "\"",
         "is not the name of a context"},
        {"{cluster: eks/a, namespace: A, deployment: a}", "A,",
         "namespace: 'A' is not the name of a namespace: at most 63 of a-z, 0-9 and inside -"},
        {"{cluster: eks/a, namespace: a.$region, deployment: a}", "a.$",
         "namespace: 'a.us-east-1' is not"},
        {"{cluster: eks/a, namespace: " LETTERS_64 ", deployment: a}", LETTERS_64, "at most 63"},
        {"{cluster: eks/a, deployment: a_b}", "a_b", "deployment: 'a_b' is not the name of a Dep"},
        {"{cluster: eks/a, deployment: a.-b}", "a.-", "'a.-b' is not"},
        {"{cluster: eks/a, deployment: a/scale}", "a/s", "'a/scale' is not"},
        {"{cluster: eks/a, statefulset: a-}", "a-", "statefulset: 'a-' is not the name of a State"},
        {"{cluster: eks/a, deployment: " LETTERS_256 "}", LETTERS_256, "at most 253"},
        {"{cluster: eks/a, deployment: $region-$epoch}", "$r", "$epoch means nothing here"},
        {"{cluster: eks/a, deployment: }", "deployment", "deployment has no value"},
        {"{cluster: in-cluster, deployment: a}", NULL, ONE_FOR_ALL},
        {"{kubeconfig: file:a, deployment: a}", NULL, ONE_FOR_ALL},
        {"{kubeconfig: {us-east-1: file:a, us-west-2: file:a}, deployment: a}", NULL, ONE_FOR_ALL},
        {"{cluster: {us-east-1: 'arn:aws:eks:us-west-2:111122223333:cluster/a', us-west-2: eks/a}, "
         "deployment: a}",
         "'arn", SWAPPED},
        {"{cluster: {us-east-1: eks/a, us-west-2: none}, deployment: a}", NULL, "needs 'cluster'"},
        {"{cluster: {us-east-1: eks/a, us-west-2: in-cluster}, deployment: a, "
         "role: 'arn:aws:iam::1:role/a'}",
         "role", "role: only for an EKS cluster"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        bool is_warning =
            text_equal(rows[i].words, ONE_FOR_ALL) || text_equal(rows[i].words, SWAPPED);
        enum error_code code = parse_section(rows[i].section);
        const char *at = rows[i].at == NULL ? NULL : strstr(rows[i].section, rows[i].at);
        size_t column = at == NULL ? strlen("    capacity: {app: {") + 1
                                   : strlen(before) + (size_t)(at - rows[i].section) + 1;
        if (findings.count != 1 || strstr(findings.items[0].message, rows[i].words) == NULL ||
            findings.items[0].line != 8 || findings.items[0].column != column ||
            code != (is_warning ? ERROR_OK : ERROR_INVALID)) {
            print_findings();
            fail_msg("%s: wanted at %zu: %s", rows[i].section, column, rows[i].words);
        }
    }
}

TEST(eks_needs_regions_of_aws) {
    assert_int_equal(parse("version: 1\nregions: {us-east-1: {}, west: {}, c: {role: witness}}\n"
                           "services: {s: {home: us-east-1, checks: {x: {url: 'tcp://$region:1'}}, "
                           "capacity: {a: {kubernetes: {cluster: eks/a, deployment: a}}}}}\n"),
                     ERROR_OK);
    assert_int_equal(findings.count, 1);
    assert_non_null(strstr(findings.items[0].message, "'west' is not a region of AWS"));
}

TEST(settings_are_read_for_a_region) {
    struct kubernetes_location place;
    struct error error;
    assert_int_equal(parse_section("{kubeconfig: file:kube-$region, context: $region of $service, "
                                   "namespace: x-$region, statefulset: app.$region}"),
                     ERROR_OK);
    const char *settings = spec->services[0].capacity[0].settings;
    assert_int_equal(kubernetes_settings_read(settings, "us-west-2", &place, &error), ERROR_OK);
    assert_string_equal(place.cluster, "");
    assert_string_equal(place.kubeconfig, "file:kube-us-west-2");
    assert_string_equal(place.context, "us-west-2 of nocturnal");
    assert_string_equal(place.region, "us-west-2");
    assert_string_equal(place.namespace, "x-us-west-2");
    assert_string_equal(place.resource, "statefulsets");
    assert_string_equal(place.name, "app.us-west-2");
}

TEST(regions_may_differ_in_every_value) {
    struct kubernetes_location east, west;
    assert_int_equal(parse_section("{cluster: {us-east-1: eks/prod-use1, us-west-2: none}, "
                                   "kubeconfig: {us-east-1: none, us-west-2: file:west}, "
                                   "namespace: {us-east-1: live, us-west-2: none}, "
                                   "deployment: {us-east-1: app, us-west-2: none}, "
                                   "statefulset: {us-east-1: none, us-west-2: spare}}"),
                     ERROR_OK);
    assert_int_equal(findings.count, 0);
    const char *settings = spec->services[0].capacity[0].settings;
    assert_int_equal(kubernetes_settings_read(settings, "us-east-1", &east, NULL), ERROR_OK);
    assert_int_equal(kubernetes_settings_read(settings, "us-west-2", &west, NULL), ERROR_OK);
    const struct kubernetes_location wanted[] = {
        {"eks/prod-use1", "", "", "us-east-1", "live", "deployments", "app", "", ""},
        {"", "file:west", "", "us-west-2", "default", "statefulsets", "spare", "", ""}};
    assert_memory_equal(&east, &wanted[0], sizeof east);
    assert_memory_equal(&west, &wanted[1], sizeof west);
}

TEST(other_settings_are_refused) {
    static const char *const texts[] = {
        "",
        "cluster eks/a\n",
        "namespace a\ndeployment a\n",
        "cluster eks/a\nkubeconfig file:a\nnamespace a\ndeployment a\n",
        "cluster eks/a\nnamespace a\n",
        "cluster eks/a\nnamespace a\ndeployment ../a\n",
        "cluster eks/a\nnamespace a\ndeployment a\nrollout x\n",
        "cluster eks/a\nnamespace a\ndeployment a\nrollout\n",
    };
    for (size_t i = 0; i < ARRAY_LENGTH(texts); i++) {
        struct kubernetes_location place = {.region = "untouched"};
        struct error error = {0};
        assert_int_equal(kubernetes_settings_read(texts[i], "b", &place, &error), ERROR_INVALID);
        assert_string_not_equal(error.message, "");
        assert_string_equal(place.region, "untouched");
    }
}
