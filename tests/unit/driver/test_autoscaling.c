/* Auto Scaling groups as capacity, against a played API: what is asked, what is changed, what is
 * said. */
#include <stdio.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "scaler.h"
#include "scaler_scene.h"

static int begin_group(void **state) {
    (void)state;
    return begin_with(autoscaling_create, "group web+1\n");
}

#define RESULT(action, list, content)                                                              \
    "<" action "Response><" action "Result><" list ">" content "</" list "></" action              \
    "Result></" action "Response>"
#define GROUP(low, desired, high, more)                                                            \
    RESULT("DescribeAutoScalingGroups", "AutoScalingGroups",                                       \
           "<member><MinSize>" low "</MinSize><MaxSize>" high                                      \
           "</MaxSize><DesiredCapacity>" desired "</DesiredCapacity>" more "</member>")
#define INSTANCE(state, health, more)                                                              \
    "<member><LifecycleState>" state "</LifecycleState><HealthStatus>" health                      \
    "</HealthStatus>" more "</member>"
#define POLICIES(content) RESULT("DescribePolicies", "ScalingPolicies", content)
#define REFRESHES(content) RESULT("DescribeInstanceRefreshes", "InstanceRefreshes", content)
#define ACTIVITIES(content) RESULT("DescribeScalingActivities", "Activities", content)

#define ASK_GROUP                                                                                  \
    "DescribeAutoScalingGroups Action=DescribeAutoScalingGroups&AutoScalingGroupNames.member.1="   \
    "web%2B1&Version=2011-01-01\n"
#define FORM(action) action " Action=" action "&AutoScalingGroupName=web%2B1&"
#define ASK_NEWEST(action) FORM(action) "MaxRecords=1&Version=2011-01-01\n"

static void play_group(const char *group, const char *policies) {
    scene.log[0] = '\0';
    play("DescribeAutoScalingGroups", group, 0);
    play("DescribePolicies", policies, 0);
    play("DescribeScalingActivities", ACTIVITIES(""), 0);
    play("DescribeInstanceRefreshes", REFRESHES(""), 0);
    play("UpdateAutoScalingGroup", "<UpdateAutoScalingGroupResponse/>", 0);
    play("StartInstanceRefresh", "<StartInstanceRefreshResponse/>", 0);
}

TEST(a_groups_minimum_is_changed, begin_group, end) {
    static const struct {
        enum capacity_aim aim;
        const char *group, *policies, *change; /* NULL: nothing */
    } rows[] = {
        {CAPACITY_RAISED, GROUP("2", "2", "9", ""), "", "MinSize=6&"},
        {CAPACITY_RAISED, GROUP("2", "8", "9", ""), "", "MinSize=6&"},
        {CAPACITY_RAISED, GROUP("2", "2", "4", ""), "", "MaxSize=6&MinSize=6&"},
        {CAPACITY_RAISED, GROUP("6", "8", "9", ""), "", NULL},
        {CAPACITY_LOWERED, GROUP("8", "8", "9", ""), POLICIES("<member/>"), "MinSize=6&"},
        {CAPACITY_LOWERED, GROUP("8", "8", "9", ""), POLICIES(""),
         /* in two requests, so that AWS refuses a late second one */
         "MinSize=6&Version=2011-01-01\n" FORM("UpdateAutoScalingGroup") "DesiredCapacity=6&"},
        {CAPACITY_LOWERED, GROUP("2", "8", "9", ""), POLICIES(""), "DesiredCapacity=6&"},
        {CAPACITY_LOWERED, GROUP("2", "8", "9", ""), POLICIES("<member/>"), NULL},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        char wanted[512] = "";
        play_group(rows[i].group, rows[i].policies);
        look(rows[i].aim);
        assert_true(scene.has_seen);
        assert_int_equal(scene.seen.holds, rows[i].change == NULL);
        scene.log[0] = '\0';
        act(rows[i].aim);
        assert_int_equal(scene.sent.reply, DRIVER_REPLY_ACCEPTED);
        if (rows[i].change != NULL) {
            (void)snprintf(wanted, sizeof wanted, "%s%sVersion=2011-01-01\n",
                           FORM("UpdateAutoScalingGroup"), rows[i].change);
        }
        const char *sent = strstr(scene.log, "UpdateAuto");
        assert_string_equal(sent == NULL ? "" : sent, wanted);
        assert_int_equal(strncmp(scene.log, ASK_GROUP, strlen(ASK_GROUP)), 0);
    }
    assert_non_null(strstr(scene.headers, "/us-west-2/autoscaling/aws4_request"));
}

TEST(healthy_instances_in_service_are_ready, begin_group, end) {
#define INSTANCES                                                                                  \
    INSTANCE("InService", "Healthy", "")                                                           \
    INSTANCE("InService", "Healthy", "<WeightedCapacity>4</WeightedCapacity>")                     \
    INSTANCE("InService", "Unhealthy", "") INSTANCE("Pending", "Healthy", "")
    play_group(GROUP("2", "9", "9", "<Instances>" INSTANCES "</Instances>"), "");
    look(CAPACITY_RAISED);
    assert_int_equal(scene.seen.copies.asked, 9);
    assert_int_equal(scene.seen.copies.ready, 5);
    assert_string_equal(
        scene.log,
        ASK_GROUP FORM("DescribeScalingActivities") "MaxRecords=20&Version=2011-01-01\n");
}

/* The stub's Date is 21:03:05. */
TEST(a_failed_launch_is_told, begin_group, end) {
#define LAUNCH(status, words, time)                                                                \
    "<member><StatusCode>" status "</StatusCode><StatusMessage>" words                             \
    "</StatusMessage><StartTime>2026-11-23T" time "Z</StartTime></member>"
#define OVER_QUOTA(time) LAUNCH("Failed", "your current vCPU limit", time)
#define SUSPENDED(process)                                                                         \
    "<SuspendedProcesses><member><ProcessName>" process                                            \
    "</ProcessName></member></SuspendedProcesses>"
#define RISING(more) GROUP("9", "9", "9", more)
#define PENDING "<Instances>" INSTANCE("Pending:Wait", "Healthy", "") "</Instances>"
    static const struct {
        const char *group, *activities, *words;
        bool is_stuck;
    } rows[] = {
        /* The group tries another zone. */
        {RISING(""), ACTIVITIES(LAUNCH("Failed", "no t3.large", "21:01:00.5")), "no t3.large",
         false},
        {RISING(""), ACTIVITIES(OVER_QUOTA("21:01:00")), "vCPU", true},
        {RISING(PENDING), ACTIVITIES(OVER_QUOTA("21:01:00")), "vCPU", false},
        {RISING(""), ACTIVITIES(OVER_QUOTA("21:01:00") LAUNCH("InProgress", "", "21:00:59")),
         "vCPU", false},
        {RISING(""), ACTIVITIES(LAUNCH("Successful", "", "21:01:01") OVER_QUOTA("21:01:00")),
         "vCPU", true},
        {RISING(""), ACTIVITIES(OVER_QUOTA("20:50:00")), "vCPU", false},
        {RISING(""), ACTIVITIES(OVER_QUOTA("20:01:00")), "", false},
        {RISING(SUSPENDED("Launch")), ACTIVITIES(""), "Launch is suspended", true},
        {RISING(SUSPENDED("Launch") PENDING), ACTIVITIES(""), "Launch is suspended", false},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        play_group(rows[i].group, "");
        play("DescribeScalingActivities", rows[i].activities, 0);
        expect_obstacle(rows[i].words, rows[i].is_stuck);
    }
}

/* No instance of the standby is missing. */
TEST(a_group_foresees_a_raise, begin_group, end) {
    scene.target.rehearses = true;
    play_group(GROUP("0", "0", "4", SUSPENDED("Launch")), "");
    look(CAPACITY_RAISED);
    assert_non_null(strstr(scene.seen.warning.whole, "Launch is suspended"));
    assert_non_null(strstr(scene.seen.caution, "the maximum is 4"));
    play_group(GROUP("0", "0", "6", SUSPENDED("AddToLoadBalancer")), "");
    look(CAPACITY_RAISED);
    assert_string_equal(scene.seen.warning.whole, "");
    assert_non_null(strstr(scene.seen.caution, "would get no traffic"));
}

#define BALANCED                                                                                   \
    GROUP("1", "1", "9",                                                                           \
          "<TargetGroupARNs><member>arn:a</member><member>arn:b</member></TargetGroupARNs>"        \
          "<Instances>" INSTANCE("InService", "Healthy", "") "</Instances>")
#define FORBIDDEN "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>"

TEST(lifecycle_hooks_need_no_permission, begin_group, end) {
    play_group(BALANCED, "");
    play("DescribeLifecycleHooks", FORBIDDEN, 403);
    scene.target.rehearses = true;
    look(CAPACITY_RAISED);
    assert_int_equal(scene.seen.copies.ready, 1);
    assert_non_null(strstr(scene.seen.caution, "or allow autoscaling:DescribeLifecycleHooks"));
    assert_true(scene.seen.warning.whole[0] == '\0' && !scene.seen.lacks_rights);
    scene.target.number = 1; /* the move would start no instance */
    look(CAPACITY_RAISED);
    assert_string_equal(scene.seen.caution, "");
}

TEST(a_raise_needs_no_load_balancer, begin_group, end) {
    play_group(BALANCED, "");
    play("DescribeTargetHealth", FORBIDDEN, 403);
    scene.target.ready_by = READY_BY_LOAD_BALANCER;
    look(CAPACITY_RAISED);
    assert_true(scene.has_seen && scene.seen.copies.lacks_ready);
    assert_non_null(
        strstr(scene.seen.words.whole, "allow elasticloadbalancing:DescribeTargetHealth"));
    assert_non_null(strstr(scene.headers, "/us-west-2/elasticloadbalancing/aws4_request"));
    assert_int_equal(scene.server.requests, 2);
    scene.log[0] = '\0';
    act(CAPACITY_RAISED);
    assert_string_equal(scene.sent.message.whole, "written");
    assert_null(strstr(scene.log, "TargetHealth"));
}

TEST(a_group_is_refreshed_once, begin_group, end) {
#define REFRESH(status, more)                                                                      \
    REFRESHES("<member><Status>" status                                                            \
              "</Status><StartTime>2026-11-23T21:03:01Z</StartTime>" more "</member>")
    play_group(GROUP("2", "2", "9", ""), "");
    scene.target.asked_ms_ago = 2000;
    play("DescribeInstanceRefreshes", REFRESH("Successful", ""), 0);
    act(CAPACITY_RESTARTED);
    assert_string_equal(scene.log, ASK_GROUP ASK_NEWEST("DescribeInstanceRefreshes")
                                       FORM("StartInstanceRefresh") "Version=2011-01-01\n");
    scene.target.asked_ms_ago = 5000;
    look(CAPACITY_RESTARTED);
    assert_true(scene.seen.holds);
    play("DescribeInstanceRefreshes", REFRESH("Failed", "<StatusReason>unhealthy</StatusReason>"),
         0);
    look(CAPACITY_RESTARTED);
    assert_false(scene.seen.holds);
    assert_true(scene.seen.is_undone);
    assert_string_equal(
        scene.seen.words.whole,
        "2 asked for, 0 ready, the restart has failed or was undone: AWS reports: unhealthy");
    scene.log[0] = '\0';
    act(CAPACITY_RESTARTED);
    assert_null(strstr(scene.log, "Start"));
    static const char *const ended[] = {REFRESH("Cancelled", ""), REFRESH("RollbackFailed", ""),
                                        REFRESH("RollbackSuccessful", "")};
    for (size_t i = 0; i < ARRAY_LENGTH(ended); i++) {
        play("DescribeInstanceRefreshes", ended[i], 0);
        look(CAPACITY_RESTARTED);
        assert_true(scene.seen.is_undone && !scene.seen.holds);
    }
    /* An older one is under way: this one has to wait. */
    scene.target.asked_ms_ago = 2000;
    play("StartInstanceRefresh",
         "<ErrorResponse><Error><Code>InstanceRefreshInProgress</Code><Message>An Instance Refresh "
         "is already in progress</Message></Error></ErrorResponse>",
         400);
    act(CAPACITY_RESTARTED);
    assert_int_equal(scene.sent.reply, DRIVER_REPLY_REFUSED);
    assert_true(scene.sent.retry_later);
}

TEST(strange_answers_are_told, begin_group, end) {
    static const struct {
        const char *group;
        enum error_code code;
        const char *words;
    } rows[] = {
        {RESULT("DescribeAutoScalingGroups", "AutoScalingGroups", ""), ERROR_NOT_FOUND,
         "web+1 in us-west-2: there is no such Auto Scaling group"},
        {GROUP("", "2", "9", ""), ERROR_PROTOCOL, "no number for MinSize"},
        {GROUP("2", "two", "9", ""), ERROR_PROTOCOL, "no number for DesiredCapacity"},
        {GROUP("2", "2", "", ""), ERROR_PROTOCOL, "no number for MaxSize"},
        {"<html/>", ERROR_PROTOCOL, "the answer is none of Auto Scaling's"},
        {"{}", ERROR_PROTOCOL, ""},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        play_group(rows[i].group, "");
        look(CAPACITY_RAISED);
        assert_int_equal(scene.error.code, rows[i].code);
        assert_non_null(strstr(scene.error.message, rows[i].words));
    }
}

TEST(a_group_names_its_vcpu_quota, begin_group, end) {
#define EMPTY_GROUP(more)                                                                          \
    "<R><DescribeAutoScalingGroupsResult><AutoScalingGroups><member><MinSize>0</MinSize>"          \
    "<MaxSize>9</MaxSize><DesiredCapacity>0</DesiredCapacity>" more                                \
    "</member></AutoScalingGroups></DescribeAutoScalingGroupsResult></R>"
#define OF_TYPE(type)                                                                              \
    EMPTY_GROUP("<Instances><member><InstanceType>" type "</InstanceType></member></Instances>")
    static const struct {
        const char *group;
        enum vcpu_kind kind;
    } rows[] = {
        {EMPTY_GROUP(""), VCPU_INSTANCES},
        {OF_TYPE("i4i.large"), VCPU_INSTANCES},
        {OF_TYPE("inf2.xlarge"), VCPU_NONE},
        {OF_TYPE("g5.xlarge"), VCPU_NONE},
        {EMPTY_GROUP("<MixedInstancesPolicy><InstancesDistribution>"
                     "<OnDemandPercentageAboveBaseCapacity>0</OnDemandPercentageAboveBaseCapacity>"
                     "</InstancesDistribution></MixedInstancesPolicy>"),
         VCPU_NONE},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        play("DescribeAutoScalingGroups", rows[i].group, 0);
        look(CAPACITY_RAISED);
        assert_true(scene.has_seen);
        assert_int_equal(scene.seen.pool.kind, rows[i].kind);
    }
}

TEST(a_group_shows_its_account) {
    static const char body[] = GROUP(
        "1", "1", "9",
        "<AutoScalingGroupARN>arn:aws:autoscaling:us-west-2:111122223333:x</AutoScalingGroupARN>");
    struct scaler_reading reading = {0};
    assert_int_equal(autoscaling_kind.hear(0, body, strlen(body), &reading, NULL), ERROR_OK);
    assert_string_equal(reading.account, "111122223333");
}
