/* What follows from AWS's answers about an Auto Scaling group or ECS service: how many copies its
 * load balancers call healthy, whether new copies count too early, and who else controls it. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "balancer.h"

#define RESULT(action, list, content)                                                              \
    "<R><" action "Result><" list ">" content "</" list "></" action "Result></R>"
#define GROUP(more)                                                                                \
    RESULT("DescribeAutoScalingGroups", "AutoScalingGroups",                                       \
           "<member><MinSize>1</MinSize><MaxSize>9</MaxSize><DesiredCapacity>6</DesiredCapacity>"  \
           "<Instances>" INSTANCE("i-1", "1") INSTANCE("i-2", "1")                                 \
               INSTANCE("i-3", "4") "</Instances>" more "</member>")
#define INSTANCE(id, weight)                                                                       \
    "<member><InstanceId>" id "</InstanceId><LifecycleState>InService</LifecycleState>"            \
    "<HealthStatus>Healthy</HealthStatus><WeightedCapacity>" weight "</WeightedCapacity></member>"
#define ARN "<member>arn:a</member>"
#define ARNS(list) "<TargetGroupARNs>" list "</TargetGroupARNs>"
#define SERVICE(more)                                                                              \
    "{\"services\":[{\"status\":\"ACTIVE\",\"desiredCount\":3,\"runningCount\":3" more "}]}"
#define BALANCERS(list) ",\"loadBalancers\":[" list "]"
#define TARGET_GROUP "{\"targetGroupArn\":\"arn:a\"}"

#define TARGETS(list) RESULT("DescribeTargetHealth", "TargetHealthDescriptions", list)
#define TARGET(id, state, reason)                                                                  \
    "<member><Target><Id>" id "</Id></Target><TargetHealth><State>" state                          \
    "</State><Reason>" reason "</Reason></TargetHealth></member>"
#define UP(id) TARGET(id, "healthy", "")
#define BOOTS(id) TARGET(id, "initial", "Elb.InitialHealthChecking")
#define IDLE(id) TARGET(id, "unused", "Target.NotInUse")
#define CLASSIC(list) RESULT("DescribeInstanceHealth", "InstanceStates", list)
#define STATE(id, state) "<member><InstanceId>" id "</InstanceId><State>" state "</State></member>"

static struct balancers balancers;
static struct scaler_reading reading;
static struct capacity_seen seen;
static char asked[1024]; /* the bodies of the requests to the load balancers */

static void read_capacity(const char *answer) {
    const struct scaler_kind *kind = answer[0] == '{' ? &ecs_kind : &autoscaling_kind;
    memset(&balancers, 0, sizeof balancers);
    reading = (struct scaler_reading){.floor = NONE_INDEX, .balancers = &balancers};
    assert_int_equal(kind->hear(0, answer, strlen(answer), &reading, NULL), ERROR_OK);
}

/* Gives the load balancers' answers, of which there may be two, and fills in `seen`. */
static void judge(const char *first, const char *second, bool rehearses) {
    struct scaler_request request = {.target = NULL};
    struct error error;
    buffer_init(&request.body, 0);
    for (const char *answer = first; balancers_ask(&balancers, &request); answer = second) {
        assert(answer != NULL); /* no further request was expected */
        if (balancers_hear(&balancers, answer, strlen(answer), &error) != ERROR_OK) {
            balancers_fail(&balancers, &error);
        }
    }
    (void)TEXT_COPY(asked, request.body.size_bytes == 0 ? "" : request.body.data);
    buffer_finish(&request.body);
    seen = (struct capacity_seen){.copies = {.asked = reading.desired, .ready = reading.ready}};
    balancers_judge(&balancers, rehearses, &seen);
}

TEST(healthy_copies_are_counted) {
#define BLUE_GREEN                                                                                 \
    "{\"targetGroupArn\":\"arn:a\",\"advancedConfiguration\":{\"alternateTargetGroupArn\":\"arn:"  \
    "b\"}}"
#define THREE TARGETS(UP("a") UP("b") UP("c"))
    static const struct {
        const char *capacity, *first, *second;
        uint32_t ready;
    } rows[] = {
        {GROUP(ARNS(ARN)), TARGETS(UP("i-1") UP("i-2") UP("i-3")), NULL, 6},
        {GROUP(ARNS(ARN)), TARGETS(UP("i-1") BOOTS("i-2")), NULL, 1},
        /* One instance on two ports, and another group's instance. */
        {GROUP(ARNS(ARN)), TARGETS(UP("i-1") UP("i-1") UP("i-9")), NULL, 1},
        {GROUP(ARNS(ARN ARN)), TARGETS(UP("i-1") UP("i-3")), TARGETS(UP("i-2") UP("i-3")), 4},
        {GROUP(ARNS(ARN ARN)), TARGETS(UP("i-1")), TARGETS(""), 0},
        /* A target group without a load balancer has no say, and alone it confirms nothing. */
        {GROUP(ARNS(ARN ARN)), TARGETS(IDLE("i-1")), TARGETS(UP("i-1")), 1},
        {GROUP(ARNS(ARN)), TARGETS(IDLE("i-1")), NULL, 0},
        {GROUP("<LoadBalancerNames><member>old</member></LoadBalancerNames>"),
         CLASSIC(STATE("i-1", "OutOfService") STATE("i-3", "InService")), NULL, 4},
        {SERVICE(BALANCERS(TARGET_GROUP)), TARGETS(UP("a") BOOTS("b")), NULL, 1},
        {SERVICE(BALANCERS(TARGET_GROUP)),
         TARGETS(UP("a") UP("b") UP("c") UP("d") TARGET("e", "draining", "")), NULL, 3},
        /* Two of the healthy targets are another service's. */
        {SERVICE(BALANCERS(TARGET_GROUP)), TARGETS(UP("a") UP("b") UP("c") BOOTS("d") BOOTS("e")),
         NULL, 1},
        {SERVICE(BALANCERS(TARGET_GROUP "," TARGET_GROUP)), THREE, TARGETS(UP("a")), 1},
        {SERVICE(BALANCERS(BLUE_GREEN)), TARGETS(""), THREE, 3},
        {SERVICE(BALANCERS(BLUE_GREEN)), THREE, TARGETS(""), 3},
        {SERVICE(BALANCERS("{\"loadBalancerName\":\"old\"}")), CLASSIC(STATE("i-1", "InService")),
         NULL, 1},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        read_capacity(rows[i].capacity);
        judge(rows[i].first, rows[i].second, true);
        const struct driver_copies *copies = &seen.copies;
        if (copies->ready != rows[i].ready || copies->lacks_ready || copies->is_stuck ||
            copies->ready + copies->unconfirmed != reading.ready ||
            (copies->obstacle.whole[0] == '\0') != (copies->unconfirmed == 0)) {
            fail_msg("row %zu: %u ready: %s", i, (unsigned)copies->ready, copies->obstacle);
        }
    }
}

TEST(the_reason_is_that_of_an_own_instance) {
    read_capacity(GROUP(ARNS(ARN)));
    judge(TARGETS(UP("i-1") BOOTS("i-2") TARGET("i-9", "unhealthy", "Target.Timeout")), NULL,
          false);
    assert_string_equal(seen.copies.obstacle.whole, "the load balancer calls 1 of 6 running copies "
                                                    "healthy: Elb.InitialHealthChecking");
}

TEST(the_primary_task_set_names_the_target_group) {
    read_capacity(SERVICE(
        BALANCERS("{\"targetGroupArn\":\"arn:old\"}") ",\"taskSets\":[{\"status\":"
                                                      "\"PRIMARY\"" BALANCERS(TARGET_GROUP) "}]"));
    judge(THREE, NULL, false);
    assert_string_equal(asked,
                        "Action=DescribeTargetHealth&TargetGroupArn=arn%3Aa&Version=2015-12-01");
}

TEST(without_an_answer_nothing_is_ready) {
    static const struct {
        const char *capacity, *answer, *words;
    } rows[] = {
        {GROUP(""), NULL, "it has no load balancer"},
        {SERVICE(""), NULL, "it has no load balancer"},
        {GROUP(ARNS(ARN ARN)), "<html/>", "the answer is none of Elastic Load Balancing's"},
        {GROUP(ARNS(ARN ARN ARN ARN ARN ARN ARN ARN ARN ARN ARN)), NULL, "more than 10 target"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        read_capacity(rows[i].capacity);
        judge(rows[i].answer, NULL, true);
        assert_non_null(strstr(seen.caution, rows[i].words));
        assert_string_equal(seen.copies.obstacle.whole, "");
        judge(NULL, NULL, false);
        assert_non_null(strstr(seen.copies.obstacle.whole, rows[i].words));
        assert_true(seen.copies.lacks_ready && seen.copies.ready == 0 && seen.copies.is_stuck);
        reading.desired++; /* a failover still waits for the copy that doesn't run yet */
        judge(NULL, NULL, false);
        assert_false(seen.copies.is_stuck);
    }
}

TEST(too_many_instances_are_told) {
    read_capacity(GROUP(ARNS(ARN)));
    for (unsigned i = 0; i < BALANCED_INSTANCE_MAX; i++) {
        balancers_add_instance(&balancers, "i-4", 1);
    }
    judge(NULL, NULL, false);
    assert_non_null(strstr(seen.copies.obstacle.whole, "more than 2000 instances"));
}

static void expect_words(const char *told, const char *words, size_t row) {
    if (words == NULL ? told != NULL : told == NULL || strstr(told, words) == NULL) {
        fail_msg("row %zu: %s", row, told == NULL ? "no warning" : told);
    }
}

TEST(copies_that_count_early_are_told) {
#define HOOKS(list) RESULT("DescribeLifecycleHooks", "LifecycleHooks", list)
#define HOOK(when)                                                                                 \
    "<member><LifecycleTransition>autoscaling:EC2_INSTANCE_" when "</LifecycleTransition></"       \
    "member>"
    static const struct {
        const char *capacity, *hooks, *words;
    } rows[] = {
        {GROUP(ARNS(ARN)), HOOKS(HOOK("TERMINATING")), "too early: write `ready_by"},
        {GROUP(ARNS(ARN)), HOOKS(HOOK("TERMINATING") HOOK("LAUNCHING")), NULL},
        {GROUP(ARNS(ARN)), "<R><DescribeLifecycleHooksResult/></R>", "unless the group has a"},
        {GROUP(""), HOOKS(""), NULL}, /* workers, to which no user is sent */
        {SERVICE(BALANCERS(TARGET_GROUP)), NULL, "too early: write `ready_by"},
        {SERVICE(BALANCERS("")), NULL, NULL},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        read_capacity(rows[i].capacity);
        if (rows[i].hooks != NULL) { /* they are the last question */
            (void)autoscaling_kind.hear(autoscaling_kind.question_count - 1, rows[i].hooks,
                                        strlen(rows[i].hooks), &reading, NULL);
        }
        expect_words(reading.counts_early, rows[i].words, i);
    }
}

TEST(copies_that_get_no_requests_are_workers) {
    static const char *const servers[] = {
        GROUP(ARNS(ARN)), SERVICE(BALANCERS(TARGET_GROUP)), SERVICE(",\"serviceRegistries\":[{}]"),
        GROUP("<Tags><member><Key>noctua.io/scalable</Key><Value>true</Value></member></Tags>")};
    for (size_t i = 0; i < ARRAY_LENGTH(servers); i++) {
        read_capacity(servers[i]);
        assert_false(reading.are_workers);
    }
    read_capacity(GROUP(""));
    assert_true(reading.are_workers);
    read_capacity(SERVICE(BALANCERS("")));
    assert_true(reading.are_workers);
}

TEST(another_controller_is_told) {
#define TAG(key, value) "<member><Key>" key "</Key><Value>" value "</Value></member>"
#define TAGGED(list) GROUP("<Tags>" list "</Tags>")
#define SET(percent) "{\"scale\":{\"unit\":\"PERCENT\",\"value\":" percent "}}"
#define CONTROLLED(type, sets)                                                                     \
    SERVICE(",\"deploymentController\":{\"type\":\"" type "\"},\"taskSets\":[" sets "]")
    static const struct {
        const char *capacity, *words;
    } rows[] = {
        {TAGGED(TAG("Name", "AmazonECSManaged")), NULL},
        {TAGGED(TAG("AmazonECSManaged", "")), "an ECS capacity provider"},
        {TAGGED(TAG("eks:nodegroup-name", "a")), "an EKS node group"},
        {TAGGED(TAG("k8s.io/cluster-autoscaler/enabled", "true")), "cluster-autoscaler"},
        {TAGGED(TAG("AmazonECSManaged", "") TAG("noctua.io/scalable", "true")), NULL},
        {CONTROLLED("ECS", ""), NULL},
        {CONTROLLED("CODE_DEPLOY", SET("100.0")), NULL},
        {CONTROLLED("CODE_DEPLOY", SET("100") "," SET("100")), "CODE_DEPLOY"},
        {CONTROLLED("EXTERNAL", SET("50")), "EXTERNAL"},
        {CONTROLLED("EXTERNAL", ""), "EXTERNAL"},
        {SERVICE(",\"schedulingStrategy\":\"DAEMON\""), "DAEMON"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        read_capacity(rows[i].capacity);
        expect_words(reading.owner, rows[i].words, i);
    }
}
