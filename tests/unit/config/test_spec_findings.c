/* Each mistake and each doubt is told once, where it is, in words that say what to do. */
#include "spec_scene.h"

#define LETTERS_8 "abcdefgh"
#define LETTERS_64 LETTERS_8 LETTERS_8 LETTERS_8 LETTERS_8 LETTERS_8 LETTERS_8 LETTERS_8 LETTERS_8
#define LETTERS_512                                                                                \
    LETTERS_64 LETTERS_64 LETTERS_64 LETTERS_64 LETTERS_64 LETTERS_64 LETTERS_64 LETTERS_64
#define SET "    mongo: {uri: 'mongodb://a/?replicaSet=r', write_check: n.c}\n"
#define DATABASE(keys) "    databases: {d: {program: d.sh" keys "}}\n"
#define PROMOTION "    before_switch: r\n    runbooks: {r: [run: a.sh]}\n"
#define SECOND_SERVICE(rest)                                                                       \
    "  other:\n    home: us-east-1\n    checks: {x: {url: 'http://$region:1'}}\n" rest

TEST(each_mistake_is_told_once) {
    static const struct row rows[] = {
        /* the whole */
        {"version: 1\n", "version: 2\n", 1, 10, "version: this Noctua reads version 1"},
        {"version: 1\n", "", 0, 0, "a spec needs 'version': 1"},
        {"", "service: {}\n", 39, 1, "unknown key 'service'; did you mean 'services'?"},
        /* messages */
        {"", "notify: {a: {slak: file:slack}}\n", 39, 14, "did you mean 'slack'?"},
        {"", "notify: {a: {}}\n", 39, 10, "'a' needs one of slack, statuspage, email and webhook"},
        {"", "notify: {a: {slack: file:a, webhook: file:b}}\n", 39, 10, "and only one"},
        {"", "notify: {a: {slack: 'https://hooks.slack.com/x'}}\n", 39, 21,
         "slack: name the secret, don't write it here"},
        {"", "notify: {a: {slack: file:a, severity: P4}}\n", 39, 39, "severity: 'P4' is not P0"},
        {"", "notify: {a: {slack: file:a, from: a@b}}\n", 39, 29,
         "'from' belongs to the kind email only"},
        {"", "notify: {a: {statuspage: file:a}}\n", 39, 10, "'a' needs 'page'"},
        {"", "notify: {a: {webhook: hook}}\n", 39, 23, "webhook: an https:// URL is wanted here"},
        {"", "notify: {a: {webhook: 'http://hooks.example.org/x'}}\n", 39, 23,
         "webhook: an https:// URL is wanted here"},
        {"", "notify: {a: {statuspage: file:a, page: b, server: 'http://example.org'}}\n", 39, 51,
         "server: an https:// URL is wanted here"},
        {"", "notify: {a: {email: 'a@b, c', from: d@e, server: 'smtps://f'}}\n", 39, 21,
         "email: 'c' is no e-mail address"},
        {"", "notify: {a: {email: a@b, from: 'd@e, f@g', server: 'smtps://f'}}\n", 39, 32,
         "from: 1 address at most"},
        {"", "notify: {a: {email: a@b, from: d@e, server: mail}}\n", 39, 45,
         "server: smtps://HOST or smtp://HOST:587 is wanted here"},
        {"    home: us-east-1\n", "    home: us-east-1\n    notify: {initial: 'At $hom'}\n", 11, 23,
         "initial: $hom isn't a variable; there are $service $region"},
        {"", "runbooks: {a: {}}\n", 39, 1, "'runbooks' is not in this version of Noctua"},
        {"", "regions: {}\n", 39, 1, "key 'regions' is here twice: first in line 2"},
        /* watched databases */
        {"", DATABASE(""), 39, 5, "name the runbook that promotes them in `before_switch`"},
        {"", DATABASE(", interval: 30s") PROMOTION, 39, 17,
         "interval must be shorter than max_lag_age"},
        /* regions */
        {"  us-west-2: {}\n", "  us-west-2: {}\n  US: {}\n", 5, 3, "'US' is not a region's name"},
        {"{role: witness}", "{role: witnes}", 5, 21, "did you mean 'witness'?"},
        {"{role: witness}", "{rol: witness}", 5, 15, "unknown key 'rol'; did you mean 'role'?"},
        {"max_active: 3", "max_active: 0", 3, 48, "'0' is not a whole number from 1 to 64"},
        {"risk_group: america", "risk_group: A B", 3, 27, "'A B' is not a name"},
        /* a service */
        {"    home: us-east-1\n", "", 7, 3, "a service needs 'home'"},
        {"home: us-east-1", "home: us-east-2", 10, 11,
         "home: there is no region 'us-east-2'; did you mean 'us-east-1'?"},
        {"home: us-east-1", "home: eu-west-1", 10, 11,
         "home: eu-west-1 is a witness; no service runs there"},
        {"home: us-east-1", "home: [us-east-1]", 10, 11, "home: a single value is wanted here"},
        {"targets: [us-west-2]", "targets: [us-west-2, us-west-2]", 11, 26,
         "targets: us-west-2 is here twice"},
        {"targets: [us-west-2]", "targets: [us-west-2, us-east-1]", 11, 26,
         "targets: us-east-1 is the home"},
        {"targets: [us-west-2]", "targets: [us-west-2, eu-west-1]", 11, 26,
         "targets: eu-west-1 is a witness, never a target"},
        {"targets: [us-west-2]", "targets: [us-west-2, mars]", 11, 26,
         "targets: there is no region 'mars'; the regions stand at the top"},
        {"mode: auto", "mode: automatic", 9, 11, "'automatic' is not observe, advise or auto"},
        {"mode: auto", "mode: autp", 9, 11, "did you mean 'auto'?"},
        {"owner: platform", "owner: The Platform", 8, 12, "'The Platform' is not a name"},
        {"  nocturnal:\n", "  Nocturnal:\n", 7, 3, "'Nocturnal' is not a service's name"},
        {"    owner: platform\n", "    capacity: {app: {}}\n", 8, 16,
         "'app' doesn't say what is to be scaled"},
        /* runbooks */
        {"    owner: platform\n", "    runbooks: {a: []}\n", 8, 16, "'a' needs a list of steps"},
        {"    owner: platform\n", "    runbooks: {A: [{wait: 1m}]}\n", 8, 16,
         "'A' is not a runbook's name"},
        {"    owner: platform\n", "    runbooks: {a: [{to: 6}]}\n", 8, 20,
         "this step does nothing: it needs approve, wait"},
        {"    owner: platform\n", "    runbooks: {a: [{restart: app}]}\n", 8, 30,
         "restart: 'nocturnal' has no `capacity` named 'app'"},
        {"    owner: platform\n", "    runbooks: {a: [{wait: soon}]}\n", 8, 27, "wait: "},
        {"    owner: platform\n", "    runbooks: {a: [{approve: x, wait: 1m}]}\n", 8, 33,
         "this step has approve already"},
        {"    owner: platform\n", "    runbooks: {a: [{wait: 1m, to: 6}]}\n", 8, 31,
         "to says nothing of a step that is wait"},
        {"    owner: platform\n", "    runbooks: {a: [{run: ../x}]}\n", 8, 26,
         "run: '../x' is no name of a file"},
        {"    owner: platform\n", "    runbooks: {a: [{http: 'ftp://x'}]}\n", 8, 27,
         "http: 'ftp' can't be asked"},
        {"    owner: platform\n", "    runbooks: {a: [{http: 'http://x', for: 20m}]}\n", 8, 20,
         "for must be shorter than timeout"},
        {"    owner: platform\n", "    runbooks: {a: [{approve: 'to $region?'}]}\n", 8, 30,
         "approve: "},
        {"    owner: platform\n", "    runbooks: {a: {every: 1h}}\n", 8, 16,
         "a runbook needs 'steps'"},
        {"    owner: platform\n", "    runbooks: {a: {steps: [], every: 1h}}\n", 8, 20,
         "'a' needs a list of steps"},
        {"    owner: platform\n", "    runbooks: {a: {steps: [{wait: 1m}], at: 3rd}}\n", 8, 45,
         "at: '3rd' is no time"},
        {"    owner: platform\n", "    runbooks: {a: {steps: [{wait: 1m}], at: 24:00}}\n", 8, 45,
         "at: '24:00' is no time"},
        {"    owner: platform\n",
         "    runbooks: {a: {steps: [{wait: 1m}], every: 1h, at: 03:00}}\n", 8, 52,
         "a runbook has either every or at"},
        {"    owner: platform\n", "    runbooks: {a: {steps: [{wait: 1m}], moves: hold}}\n", 8, 41,
         "moves: hold needs `expect`"},
        {"    owner: platform\n", "    runbooks: {a: [{switchover: eu-west-1}]}\n", 8, 33,
         "switchover: 'eu-west-1' is not a region where nocturnal may run"},
        {"    owner: platform\n",
         "    runbooks: {a: {moves: hold, expect: 1h, steps: [{failover: us-west-2}]}}\n", 8, 54,
         "failover: this runbook holds all moves"},
        {"    owner: platform\n", "    check: {}\n", 8, 5, "did you mean 'checks'?"},
        {"      api: {rto: 15m}\n", "      database: {rto: 30m}\n", 35, 7,
         "database: the service has no replica set"},
        {"rto: 15m", "rto: 15", 35, 18, "rto: 15 has no unit; write 15s, or ms, m, h, d"},
        {"      switch: {}\n", "      promote: {mongo: promote}\n", 37, 7,
         "plan: step 'promote', as it stands here, is not in this version"},
        {"needs: switch}", "needs: verify}", 38, 7, "plan: step 'dns', as it stands here"},
        /* checks */
        {"        url: https://$region.api.nocturnal.com/api/health\n", "", 13, 7,
         "a check needs 'url'"},
        {"https://$region.api", "ftp://$region.api", 14, 14,
         "url: 'ftp' can't be probed; there are http, https and tcp"},
        {"https://$region.api", "mongodb://$region.api", 14, 14, "write `mongo:` beside"},
        {"api/health", "api/health<https://x.test>", 14, 14, "a character that a URL can't have"},
        {"https://$region.api", "$region.api", 14, 14, "needs a scheme"},
        {"https://$region.api", "https://me:pw@$region.api", 14, 14,
         "must not carry a user or password"},
        {"https://$region.api", "https://$regio.api", 14, 14,
         "url: $regio isn't a variable; there are $region and $service"},
        {"https://$region.api", "https://$to.api", 14, 14,
         "url: $to means nothing here; there are $region and $service"},
        {"nocturnal.com/api/health", "nocturnal.com:99999/api/health", 14, 14,
         "has no valid host and port"},
        {"https://$region.api.nocturnal.com/api/health", "https:///x", 14, 14, "has no host"},
        {"https://$region.api.nocturnal.com/api/health", "https://nocturnal.com/$region", 14, 14,
         "check 'api' probes nocturnal.com, which this service moves; it would test whichever "
         "region is active"},
        {"https://$region.api.nocturnal.com/api/health",
         "{us-east-1: 'http://a/', us-west-2: 'http://Nocturnal.com/'}", 14, 14,
         "check 'api' probes nocturnal.com"},
        {"https://$region.api.nocturnal.com/api/health", "{us-east-1: 'https://a/'}", 14, 9,
         "url: nothing for us-west-2, to which this service may move"},
        {"https://$region.api.nocturnal.com/api/health", "{us-west-2: 'https://a/'}", 14, 9,
         "url: nothing for us-east-1, the home of this service"},
        {"https://$region.api.nocturnal.com/api/health",
         "{us-east-1: 'https://a/', us-west-2: 'https://b/', eu-west-1: 'https://c/'}", 14, 65,
         "url: eu-west-1 is neither home nor a target of this service"},
        {"https://$region.api.nocturnal.com/api/health",
         "{us-east-1: 'https://a/', us-west-3: 'https://b/'}", 14, 40,
         "url: there is no region 'us-west-3'; did you mean 'us-west-2'?"},
        {"https://$region.api.nocturnal.com/api/health",
         "{us-east-1: 'https://a/', us-west-2: 'http://b/'}", 14, 51,
         "url: a check needs the same scheme in all regions"},
        {"tcp://redis.$region.nocturnal.internal:6379", "tcp://redis.$region.nocturnal.internal",
         17, 20, "url: tcp needs a port"},
        {"tcp://redis.$region.nocturnal.internal:6379", "tcp://redis.$region:6379/0", 17, 20,
         "url: tcp has no path"},
        {"critical: false}", "critical: false, match: x}", 17, 82,
         "match: a tcp check sends no request"},
        {"expect: 200", "headers: [a]", 15, 18, "headers: names and values are wanted here"},
        {"expect: 200", "headers: {'X Y': a}", 15, 19, "headers: 'X Y' is not a header's name"},
        {"expect: 200", "headers: {content-length: 5}", 15, 19,
         "headers: content-length is set by Noctua"},
        {"expect: 200", "headers: {X-A: a, x-a: b}", 15, 27, "headers: x-a is here twice"},
        {"expect: 200", "headers: {X-A: \"a\\r\\nX-B: b\"}", 15, 24,
         "a control character in a value"},
        {"expect: 200", "headers: {X-A: \"a\\nX-B: b\"}", 15, 24,
         "X-A: a header's value is one line of ASCII"},
        {"expect: 200", "headers: {X-A: ' a'}", 15, 24, "without blanks around it"},
        {"expect: 200", "headers: {Authorization: Bearer file:token}", 15, 34,
         "Authorization: write file:NAME alone; the file holds the whole value, also a word like "
         "Bearer"},
        {"expect: 200", "headers: {X-A: \xc3\xa4}", 15, 24, "one line of ASCII"},
        {"expect: 200", "headers: {X-A: " LETTERS_512 ", X-B: " LETTERS_512 "}", 15, 18,
         "headers: over 1023 characters together"},
        {"expect: 200", "headers: {X-A: }", 15, 19, "X-A has no value"},
        {"expect: 200", "headers: {X-A: $region}", 15, 24, "variables don't work here"},
        {"expect: 200", "headers: {X-A: file:../x}", 15, 24, "NAME is letters, digits"},
        {"expect: 200", "headers: {host: 'https://shop.test/'}", 15, 25,
         "host: a name alone, or with a port"},
        {"critical: false}", "critical: false, headers: {X-A: a}}", 17, 82,
         "headers: a tcp check sends no request"},
        {"critical: false}", "critical: false, ca: /x}", 17, 82, "ca: only for https"},
        {"critical: false}", "critical: no}", 17, 75,
         "critical: 'no' is not true or false; write false"},
        {"expect: 200", "expect: 2000", 15, 17, "expect: a status or a range from 100 to 599"},
        {"expect: 200", "expect: 300-200", 15, 17, "expect: a status or a range"},
        {"expect: 200", "expect: [200, x]", 15, 23, "expect: a status or a range"},
        {"expect: 200", "expect: [200, 201, 202, 203, 204]", 15, 38, "expect: more than 4 ranges"},
        {"expect: 200", "inteval: 2s", 15, 9, "unknown key 'inteval'; did you mean 'interval'?"},
        {"expect: 200", "interval: 100ms", 15, 19, "interval: 100ms is out of range: 200ms to 10m"},
        {"expect: 200", "interval: 11m", 15, 19, "out of range"},
        {"expect: 200", "interval: 31s\n        fall: 1", 15, 19,
         "interval: a critical check may have at most 30s"},
        {"expect: 200", "timeout: 49ms", 15, 18, "timeout: 49ms is out of range: 50ms to 30s"},
        {"expect: 200", "timeout: 31s", 15, 18, "timeout: 31s is out of range: 50ms to 30s"},
        {"expect: 200", "fall: 0", 15, 15, "fall: '0' is not a whole number from 1 to 20"},
        {"expect: 200", "rise: 21", 15, 15, "rise: '21' is not a whole number from 1 to 20"},
        {"expect: 200", "errors: 20%", 15, 17, "errors: a share from 1% to 100% and a time"},
        {"expect: 200", "errors: 0% in 2m", 15, 17, "errors: a share from 1% to 100%"},
        {"expect: 200", "errors: [20]", 15, 17, "errors: a share from 1% to 100%"},
        {"expect: 200", "errors: 20% in 11m", 15, 17, "errors: the time is at most 10m"},
        {"expect: 200", "errors: 5 % in 2m", 15, 17, "errors: 5% of 60 probes can't be told"},
        {"expect: 200", "errors: 90% in 10s", 15, 17, "errors: 90% of 5 probes can't be told"},
        {"expect: 200", "standby: down", 15, 18, "standby: 'down' is not up or skip"},
        {"expect: 200", "cert: /x", 15, 9, "cert needs key beside it"},
        {"expect: 200", "key: /x", 15, 9, "key needs cert beside it"},
        {"expect: 200", "ca: file:x.pem", 15, 13,
         "ca: is a file already: write x.pem without `file:`"},
        {"expect: 200", "critical: false", 12, 5, "checks: no check is critical"},
        {"      redis:", "      Redis:", 17, 7, "'Redis' is not a check's name"},
        /* dns */
        {"zone: Z1234567890ABC", "zone: /hostedzone/Z1", 19, 13,
         "zone: the hosted zone's id alone"},
        {"      zone: Z1234567890ABC\n", "", 18, 5, "dns needs 'zone'"},
        {"role: arn:aws:iam::111122223333:role/noctua-dns", "role: noctua-dns", 20, 13,
         "role: its ARN"},
        {"role: arn:aws:iam::111122223333:role/noctua-dns", "external_id: x", 20, 7,
         "external_id: only with `role`"},
        {"mode: [records]", "mode: [records, health]", 21, 23,
         "mode: for health checks write `latch: {REGION: BUCKET}`"},
        {"mode: [records]", "mode: all", 21, 13, "mode: 'all' isn't a mode"},
        {"mode: [records]", "fence: nocturnal.org", 21, 14,
         "fence: nocturnal.org can't lie in the zone of nocturnal.com"},
        {"mode: [records]", "fence: f.$region.nocturnal.com", 21, 14,
         "fence: all regions share one fence, so leave $region out"},
        {"mode: [records]", "fence: f.$epoch.nocturnal.com", 21, 14, "fence: $epoch means nothing"},
        {"        nocturnal.com:\n", "        nocturnal..com:\n", 23, 9,
         "records: 'nocturnal..com' isn't a DNS name"},
        {"        nocturnal.com:\n", "        '*.com':\n", 23, 9,
         "records: 'com' isn't a DNS name"},
        {"        nocturnal.com:\n", "        'a.*.nocturnal.com':\n", 23, 9,
         "records: 'a.*.nocturnal.com' isn't a DNS name"},
        {"mode: [records]", "fence: '*.nocturnal.com'", 21, 14,
         "fence: '*.nocturnal.com' isn't a DNS name"},
        {"us-west-2: " ALIAS_WEST, "us-west-2: '*.x.y'", 26, 24, "alias: '*.x.y' isn't a DNS name"},
        {"us-west-2: " ALIAS_WEST, "us-west-2: api.nocturnal.com", 26, 24,
         "Noctua doesn't know the hosted zone of api.nocturnal.com; write {name: "
         "api.nocturnal.com, "
         "zone_id: Z...}"},
        {"us-west-2: " ALIAS_WEST, "us-west-2: {name: x.y}", 26, 31,
         "Noctua doesn't know the hosted zone of x.y"},
        {ALIAS, "          type: TXT\n          values: {us-east-1: a, us-west-2: '\"b'}\n", 25, 45,
         "values: a TXT value with its own quotes is one or more \"strings\""},
        {ALIAS, "          ttl: 60s\n", 23, 9,
         "record 'nocturnal.com' needs alias, cname or values"},
        {ALIAS, ALIAS "          cname: {us-east-1: a.b, us-west-2: b.b}\n", 27, 11,
         "cname: a record has one of alias, cname and values; this one also has "},
        {ALIAS, ALIAS "          ttl: 60s\n", 27, 11, "ttl: an alias has none of its own"},
        {ALIAS, ALIAS "          type: TXT\n", 27, 17, "type: 'TXT' is not A or AAAA"},
        {ALIAS, "          type: CNAME\n          values: {us-east-1: a.b, us-west-2: b.b}\n", 24,
         17, "type: for a CNAME write `cname: {REGION: target}`, without type and values"},
        {ALIAS, ALIAS "          types: [A, A]\n", 27, 22, "types: A is one too many"},
        {ALIAS,
         "          types: [A, TXT]\n          values: {us-east-1: 1.2.3.4, us-west-2: 1.2.3.5}\n",
         24, 22, "types: TXT is one too many"},
        {ALIAS,
         "          types: [A, AAAA]\n"
         "          values: {us-east-1: [1.2.3.4, '::1'], us-west-2: 1.2.3.5}\n",
         25, 19, "values: us-west-2 has no IPv6 address, and type AAAA needs one"},
        {ALIAS,
         "          types: [AAAA, A]\n"
         "          values: {us-east-1: [1.2.3.4, '::1'], us-west-2: [1.2.3.5, '::2', b]}\n",
         25, 77, "values: 'b' isn't an IPv4 or IPv6 address"},
        {ALIAS, ALIAS "          routng: simple\n", 27, 11, "did you mean 'routing'?"},
        {ALIAS, ALIAS "          routing: latency\n", 27, 20,
         "routing: 'latency' is not simple, weighted or failover"},
        {ALIAS, ALIAS "          sets: {us-east-1: a, us-west-2: b}\n", 27, 11,
         "sets: a simple record has none"},
        {ALIAS, ALIAS "          routing: weighted\n          sets: {us-east-1: a, us-west-2: a}\n",
         28, 17, "sets: us-east-1 and us-west-2 have one identifier"},
        {ALIAS, "          cname: {us-east-1: a.b, us-west-2: b.b}\n          type: A\n", 25, 11,
         "type: a cname is of type CNAME"},
        {ALIAS, "          values: {us-east-1: 1.2.3.4, us-west-2: 1.2.3.5}\n", 23, 9,
         "values need 'type': A, AAAA or TXT"},
        {ALIAS, "          values: {us-east-1: 1.2.3.4, us-west-2: b}\n          type: A\n", 24, 51,
         "values: 'b' isn't an IPv4 address, and type A needs one"},
        {ALIAS, "          values: {us-east-1: '::1', us-west-2: 1.2.3.4}\n          type: AAAA\n",
         24, 49, "values: '1.2.3.4' isn't an IPv6 address"},
        {ALIAS,
         "          values: {us-east-1: 1.2.3.4, us-west-2: 1.2.3.5}\n          type: A\n"
         "          ttl: 1500ms\n",
         26, 16, "ttl: whole seconds only"},
        {"us-west-2: " ALIAS_WEST, "us-west-2: " ALIAS_EAST, 26, 24,
         "us-west-2 points to a load balancer in us-east-1"},
        {"us-west-2: " ALIAS_WEST, "us-west-2: net-1.elb.eu-west-1.amazonaws.com", 26, 24,
         "us-west-2 points to a load balancer in eu-west-1"},
        {"            us-west-2: " ALIAS_WEST "\n", "", 24, 11,
         "alias: nothing for us-west-2, to which this service may move"},
        {"us-west-2: " ALIAS_WEST, "us-west-2: {name: x.cloudfront.net, zone: Z1}", 26, 49,
         "unknown key 'zone' in an alias; there are name and zone_id"},
        {"us-west-2: " ALIAS_WEST, "us-west-2: {zone_id: Z1}", 26, 13, "an alias needs 'name'"},
        {"us-west-2: " ALIAS_WEST, "us-west-2: {name: x.y, zone_id: z}", 26, 45,
         "zone_id: the id of a hosted zone"},
        {"us-west-2: " ALIAS_WEST, "us-west-2: $service.x.y", 26, 24,
         "alias: variables don't work here ($service)"},
        {"us-west-2: " ALIAS_WEST, "us-west-2:", 26, 13, "alias has no value"},
        {ALIAS, ALIAS "        other.org:\n" ALIAS, 27, 9,
         "other.org can't lie in the zone of nocturnal.com"},
        {ALIAS, ALIAS "        NOCTURNAL.com.:\n" ALIAS, 27, 9,
         "nocturnal.com belongs to 'nocturnal' already: first in line 23"},
        {"    dns:\n      zone: Z1234567890ABC\n      role: "
         "arn:aws:iam::111122223333:role/noctua-dns\n"
         "      mode: [records]\n      records:\n        nocturnal.com:\n" ALIAS,
         "    dns:\n      - {zone: Z1, records: {a.b: {cname: {us-east-1: a.c, us-west-2: b.c}}}}\n"
         "      - {zone: Z1, records: {c.b: {cname: {us-east-1: a.c, us-west-2: b.c}}}}\n",
         20, 16, "zone Z1 is listed twice in this service; put its records together"},
        /* latch */
        {"mode: [records]", "latch: {us-east-1: b}", 21, 15,
         "latch: us-east-1 is this service's home"},
        {"mode: [records]", "latch: {eu-west-1: bucket}", 21, 15,
         "latch: eu-west-1 is no target of this service"},
        {"mode: [records]", "latch: {us-west-3: bucket}", 21, 15, "did you mean 'us-west-2'?"},
        {"mode: [records]", "latch: {us-west-2: a.bucket}", 21, 26,
         "no dots, which TLS doesn't allow"},
        {"mode: [records]", "latch: {us-west-2: Bucket}", 21, 26, "small letters"},
        {"mode: [records]", "latch: {us-west-2: -bucket}", 21, 26, "can't be its bucket"},
        {"mode: [records]", "latch: {us-west-2: bucket-}", 21, 26, "can't be its bucket"},
        {"mode: [records]", "latch: {us-west-2: ab}", 21, 26, "can't be its bucket"},
        {"mode: [records]", "latch: {us-west-2: }", 21, 15, "latch has no value"},
        {"mode: [records]", "latch: {us-west-2: bucket, us-east-1: bucket}", 21, 7,
         "latch: one region with its bucket"},
        {"mode: [records]", "latch: bucket", 21, 14, "latch"},
        {"mode: [records]\n      records:\n        nocturnal.com:\n",
         "latch: {us-west-2: bucket}\n      records:\n        nocturnal.com:\n          routing: "
         "failover\n",
         24, 11, "routing: with a `latch` Noctua makes a failover pair"},
        {"    dns:\n      zone: Z1234567890ABC\n      role: "
         "arn:aws:iam::111122223333:role/noctua-dns\n"
         "      mode: [records]\n      records:\n        nocturnal.com:\n" ALIAS,
         "    dns:\n"
         "      - {zone: Z1, latch: {us-west-2: one}, records: {a.b: {cname: {us-east-1: a.c, "
         "us-west-2: b.c}}}}\n"
         "      - {zone: Z2, latch: {us-west-2: two}, records: {c.b: {cname: {us-east-1: a.c, "
         "us-west-2: b.c}}}}\n",
         20, 20, "latch: one is enough for all zones of a service"},
        {"",
         SECOND_SERVICE("    dns:\n      zone: Z1234567890ABC\n      fence: f.nocturnal.com\n      "
                        "records: {nocturnal.com: {cname: {us-east-1: a.b, us-west-2: b.b}}}\n"),
         45, 17, "nocturnal.com belongs to 'nocturnal' already: first in line 23"},
        {"",
         SECOND_SERVICE("    dns:\n      zone: Z1234567890ABC\n      fence: "
                        "_noctua-nocturnal.nocturnal.com\n      records: {x.nocturnal.com: {cname: "
                        "{us-east-1: a.b, us-west-2: b.b}}}\n"),
         44, 14, "fence _noctua-nocturnal.nocturnal.com belongs to service 'nocturnal'"},
        /* policy */
        {"confirm: 30s", "confirm: 61m", 28, 16, "confirm: 61m is out of range: 0s to 1h"},
        {"confirm: 30s", "confirm: 30", 28, 16, "confirm: 30 has no unit; write 30s"},
        {"confirm: 30s", "confirm: 1.5m", 28, 16, "'1.5m' isn't a duration; write 90s"},
        {"confirm: 30s", "confirms: 30s", 28, 7, "did you mean 'confirm'?"},
        {"cooldown: 30m", "cooldown: 8d", 29, 17, "cooldown: 8d is out of range: 0s to 7d"},
        {"max_moves: 2/24h", "max_moves: 2", 30, 18, "max_moves: moves/window is wanted here"},
        {"max_moves: 2/24h", "max_moves: 17/24h", 30, 18, "max_moves: 1 to 16 moves"},
        {"max_moves: 2/24h", "max_moves: 2 / 24h", 30, 18, "as in 2/24h"},
        {"max_moves: 2/24h", "max_moves: 2/24", 30, 18, "max_moves: a window of 1m to 30d"},
        {"failback: manual", "failback: [manual]", 31, 17, "leave `failback` out"},
        {"failback: manual", "failback: auto", 31, 17,
         "failback: no service moves back by itself; leave `failback` out, and return with: "
         "noctuactl switchover"},
        {"foreign_change: page", "foreign_change: x", 32, 23, "'x' is not page or repair"},
        {"lease: none", "lease: 900ms", 33, 14, "lease: 1s to 10m, or none"},
        {"lease: none", "lease: 11m", 33, 14, "lease: 1s to 10m, or none"},
        {"lease: none", "lease: [15s]", 33, 14, "lease: 1s to 10m, or none"},
    };
    assert_all_told(rows, ARRAY_LENGTH(rows), FINDING_ERROR);
    print_message("%zu mistakes\n", ARRAY_LENGTH(rows));
}

TEST(each_doubt_is_told_once) {
    static const struct row rows[] = {
        {"  eu-west-1: {role: witness}\n", "", 2, 1, "regions: 2 are too few for automatic moves"},
        {"https://$region.api.nocturnal.com/api/health", "https://api.test/", 14, 14,
         "url: it is the same for every region"},
        {"expect: 200", "insecure: true", 15, 19, "the server's certificate isn't verified"},
        {"expect: 200", "headers: {Authorization: Bearer x}", 15, 34,
         "Authorization can be read by everybody who may read the spec"},
        {"'\"ok\":true'", "\"ok\\n\"", 16, 16,
         "match: it ends with a line end, which the answer must have there, too"},
        {"expect: 200", "interval: 5s\n        fall: 13", 16, 15, "fall x interval is 65s"},
        {"expect: 200", "timeout: 30s", 15, 18,
         "fall x timeout is 90s: a region that hangs is noticed only after that time"},
        {"confirm: 30s", "confirm: 5s", 28, 16,
         "confirm: 5s is under 10s; a short network failure could cause a move"},
        {"    objectives:\n", SET "    objectives:\n      database: {rpo: 5s}\n", 36, 23,
         "rpo: max_lag is 10s, so a move that passes the gate may lose more"},
        {"    objectives:\n", SET "    objectives:\n      database: {rto: 39s}\n", 36, 23,
         "rto: checks and `confirm` can take 40s before a promotion begins"},
        {"rto: 15m", "rto: 161s", 35, 18,
         "rto: the last user can wait 162s: 40s for checks and `confirm`, 2s for the move, 60s for "
         "name servers, 60s TTL"},
        {"nocturnal.com:\n" ALIAS,
         "www.nocturnal.com:\n          cname: {us-east-1: a.b, us-west-2: b.b}\n          ttl: "
         "5m\n",
         25, 16, "ttl: resolvers keep the old answer for 300 s"},
        {"nocturnal.com:\n" ALIAS,
         "www.nocturnal.com:\n          cname: {us-east-1: a.b, us-west-2: a.b}\n", 23, 9,
         "nocturnal.com is the same for us-east-1 and us-west-2"},
        {"", DATABASE("") PROMOTION SECOND_SERVICE(DATABASE("") PROMOTION), 45, 16,
         "nocturnal and other both promote d, so a move of either takes the database from the "
         "other. Make them one service"},
        {"", SECOND_SERVICE("    targets: []\n"), 42, 14, "no region to move to"},
        {"        nocturnal.com:\n", "        '*.nocturnal.com':\n", 14, 14,
         "check 'api' probes us-east-1.api.nocturnal.com; if that name has no record of its own, "
         "*.nocturnal.com answers for it, and this service moves that record"},
    };
    assert_all_told(rows, ARRAY_LENGTH(rows), FINDING_WARNING);
}

/* A health URL gets slow under load. */
TEST(slow_checks_are_taken) {
#define SLOW(pace)                                                                                 \
    "version: 1\nregions: {us-east-1: {}, us-west-2: {}, eu-west-1: {role: witness}}\nservices: "  \
    "{geo: {mode: auto, home: us-east-1, dns: none, checks: {api: {url: 'tcp://$region:1', " pace  \
    "}}}}\n"
    static const char *const texts[] = {SLOW("interval: 5s, timeout: 4800ms"),
                                        SLOW("interval: 15s, timeout: 10s"), SLOW("timeout: 10s"),
                                        SLOW("interval: 30s, timeout: 30s, fall: 2")};
    for (size_t i = 0; i < ARRAY_LENGTH(texts); i++) {
        assert_int_equal(parse(texts[i]), ERROR_OK);
        assert_int_equal(findings.count, 0);
    }
}

/* `fall` probes must fail twice: for the suspicion, and for the decision. */
TEST(the_rto_is_held_against_what_status_promises) {
#define WITH_RTO(rto)                                                                              \
    "version: 1\nregions: {us-east-1: {}, us-west-2: {}, eu-west-1: {role: witness}}\nservices: "  \
    "{geo: {mode: auto, home: us-east-1, dns: none, objectives: {api: {rto: " rto "}}, checks: "   \
    "{api: {url: 'tcp://$region:1', interval: 2s, timeout: 15s}}}}\n"
    char text[FINDING_TEXT_SIZE];
    assert_int_equal(parse(WITH_RTO("127s")), ERROR_OK);
    assert_int_equal(findings.count, 0);
    assert_int_equal(parse(WITH_RTO("126s")), ERROR_OK);
    assert_int_equal(findings.count, 1);
    assert_non_null(strstr(finding_text(&findings.items[0], text), "125s for checks"));
}

/* Tools sort keys, so only `targets` says the order for sure. */
TEST(the_order_of_regions_is_doubted) {
#define WHOLE(eu_west_1, targets)                                                                  \
    "version: 1\nregions: {us-west-2: {}, us-east-1: {}, eu-west-1: " eu_west_1 "}\nservices: "    \
    "{geo: {home: us-east-1, " targets "dns: none, checks: {api: {url: 'tcp://$region:1'}}}}\n"
    char text[FINDING_TEXT_SIZE];
    assert_int_equal(parse(WHOLE("{role: witness}", "")), ERROR_OK);
    assert_int_equal(findings.count, 0);
    assert_int_equal(parse(WHOLE("{}", "targets: [us-west-2, eu-west-1], ")), ERROR_OK);
    assert_int_equal(findings.count, 0);
    assert_int_equal(parse(WHOLE("{}", "")), ERROR_OK);
    assert_int_equal(findings.count, 1);
    assert_non_null(
        strstr(finding_text(&findings.items[0], text), "add `targets: [us-west-2, eu-west-1]`"));
}
