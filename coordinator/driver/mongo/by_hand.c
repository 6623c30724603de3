/* Writes the lines of `plan --shell` that move the primary with mongosh. As in elect.c, the primary
 * steps down, and then a member in the destination stands for election. With `steer: config`, the
 * lines first raise the destination's priorities. They never force a config, because only a person
 * may declare members dead. */
#include "driver/by_hand.h"

#include <ctype.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "config/mongo_uri.h"
#include "core/mongo_region.h"

/* The mongosh lines that raise the priorities of the destination's members above all others. 1000
 * is the highest priority that MongoDB accepts, so the others get at most 999.
 *
 * The config stays as it is if the priorities are right already. It also stays if none of those
 * members is up, or one of them would take over unasked when it returns. */
static const char prefer_lines[] =
    "const config = rs.conf();\n"
    "const heirs = config.members.filter((member) => isThere(member) && member.priority > 0);\n"
    "const others = config.members.filter((member) => !isThere(member));\n"
    "const up = rs.status().members.filter((s) => [1, 2].includes(s.state)).map((s) => s._id);\n"
    "if (!heirs.some((member) => up.includes(member._id)))\n"
    "  throw new Error(`no member in ${region} may become primary`);\n"
    "const priorities = () => config.members.map((member) => member.priority).join();\n"
    "const before = priorities();\n"
    "others.forEach((member) => { member.priority = Math.min(member.priority, 999); });\n"
    "const above = Math.min(1000, 1 + Math.max(0, ...others.map((member) => member.priority)));\n"
    "heirs.forEach((member) => { member.priority = Math.max(member.priority, above); });\n"
    "if (priorities() !== before) rs.reconfig(config);\n";

/* The mongosh lines that choose the new primary, which the script calls `heir`. They write its host
 * into the file $HEIR. A second mongosh then connects to that host, because the command that starts
 * an election must be sent to the candidate itself.
 *
 * If the members have different names in different networks (split horizons), the file gets the
 * heir's name in the network through which the first mongosh is connected. */
static const char choose_lines[] =
    "const able = rs.conf().members.filter((m) => isThere(m) && m.priority > 0);\n"
    "able.sort((a, b) => b.priority - a.priority);\n"
    "const states = rs.status().members;\n"
    "const isIn = (state) => (m) => states.some((s) => s._id === m._id && s.state === state);\n"
    "const heir = able.find(isIn(1)) ?? able.find(isIn(2));\n"
    "if (!heir) throw new Error(`no member in ${region} may become primary`);\n"
    "const me = db.adminCommand({isMaster: 1}).me;\n"
    "const names = rs.conf().members.flatMap((m) => Object.entries(m.horizons ?? {}));\n"
    "const horizon = names.find(([, name]) => name === me)?.[0];\n"
    "require('fs').writeFileSync(process.env.HEIR, heir.horizons?.[horizon] ?? heir.host);\n";

/* The mongosh lines that make the primary step down. They set the option `force`, because otherwise
 * the primary would hand over to a member of its own choice. Even with `force`, the primary first
 * waits for the secondaries to catch up.
 *
 * After the step-down, the old primary can't be elected for 10 s. That time is short on purpose: if
 * the set later holds an election by itself, the old primary can be elected again.
 *
 * process.exit() ends mongosh at once. When it ends in the ordinary way, it can wait up to 30 s for
 * a primary, and the election that the script starts next would wait with it. */
static const char step_down_lines[] =
    "if (!isIn(1)(heir)) {\n"
    "  const lag = states.find((s) => s.state === 1).optimeDate -\n"
    "              states.find((s) => s._id === heir._id).optimeDate;\n"
    "  if (lag > 10000) throw new Error(`${heir.host} lags by ${lag} ms: run this step again`);\n"
    "  try {\n"
    "    db.adminCommand({replSetStepDown: 10, secondaryCatchUpPeriodSecs: 5, force: true});\n"
    "  } catch (error) { print(error.message); }\n"
    "  process.exit(0);\n"
    "}\n";

static const char elect_lines[] =
    "for (let tries = 0; ; tries++) {\n"
    "  let answer = {};\n"
    "  try {\n"
    "    answer = db.adminCommand({isMaster: 1});\n"
    "    if (answer.ismaster) { print(`${answer.me} is primary`); break; }\n"
    "    if (tries === 0) db.adminCommand({replSetFreeze: 0});\n"
    "    if (answer.primary !== answer.me) db.adminCommand({replSetStepUp: 1});\n"
    "  } catch (error) { print(error.message); }\n"
    "  if (tries === 120 || (tries >= 10 && answer.primary && answer.primary !== answer.me))\n"
    "    throw new Error(`the primary is ${answer.primary ?? 'missing'}: run this step again`);\n"
    "  sleep(500);\n"
    "}\n";

/* Whether a member's host is worth adding to the URI: it isn't there yet, and has no character with
 * a meaning of its own in a URI. No host can be added to a URI that names SRV records. */
static bool is_new_seed(const struct mongo_uri *uri, const char *host) {
    bool is_new = !uri->by_srv && host[0] != '\0' &&
                  host[strspn(host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                    "0123456789.-_:[]")] == '\0';
    for (uint32_t i = 0; i < uri->seed_count; i++) {
        is_new = is_new && strcasecmp(uri->seeds[i], host) != 0;
    }
    return is_new;
}

/* Appends the line that sets $uri in the script. The spec's URI isn't copied, because it may refer
 * to secrets. The script's URI has only the hosts, the set's name, and the options needed to find
 * the members. */
static void write_uri(const struct by_hand *move, const struct mongo_uri *uri) {
    struct buffer text = {0};
    buffer_append_text(&text, uri->by_srv ? "mongodb+srv://" : "mongodb://");
    for (uint32_t i = 0; i < uri->seed_count; i++) {
        buffer_append_format(&text, "%s%s", i == 0 ? "" : ",", uri->seeds[i]);
    }
    for (uint32_t i = 0; i < move->member_count; i++) {
        if (is_new_seed(uri, move->members[i])) {
            buffer_append_format(&text, ",%s", move->members[i]);
        }
    }
    buffer_append_format(&text, "/?tls=%s", uri->tls ? "true" : "false");
    if (uri->set_name[0] != '\0') {
        buffer_append_text(&text, "&replicaSet=");
        for (const char *at = uri->set_name; *at != '\0'; at++) {
            bool is_plain = isalnum((unsigned char)*at) != 0 || strchr("-_.", *at) != NULL;
            buffer_append_format(&text, is_plain ? "%c" : "%%%02X", (unsigned char)*at);
        }
    }
    if (uri->srv_service[0] != '\0') {
        buffer_append_format(&text, "&srvServiceName=%s", uri->srv_service);
    }
    move->script->failed = move->script->failed || text.failed;
    by_hand_set(move, "uri", text.failed ? "" : text.data);
    buffer_finish(&text);
}

static struct mongo_region region_of_move(const struct by_hand *move) {
    const char *names[REGION_MAX];
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        names[r] = move->spec->regions[r].name;
    }
    return mongo_region_at(names, move->spec->region_count, move->to);
}

enum error_code mongo_by_hand(const struct by_hand *move, uint32_t target_number,
                              struct error *error) {
    const struct spec_mongo *mongo = &move->spec->services[move->service].mongo;
    struct mongo_uri uri;
    (void)target_number;
    const char *wrong = mongo_uri_parse(mongo->uri, &uri);
    if (wrong != NULL) {
        return error_set(error, ERROR_INVALID, "uri: it %s", wrong);
    }
    json_t *tag = json_string(mongo->region_tag);
    char *tag_text = json_dumps(tag, JSON_ENCODE_ANY);
    json_decref(tag);
    if (tag_text == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "out of memory");
    }
    buffer_append_text(
        move->script,
        "    # Put your login and certificates into MONGOSH_OPTIONS, for example\n"
        "    # '--username alice --tlsCAFile ca.pem'. mongosh asks for the password\n"
        "    # twice. The set takes no writes between the two times, for about 10 s at most.\n"
        "    # This needs a primary. If the set has lost its majority, follow \"By hand\" in\n"
        "    # Noctua's docs/topics/mongodb-recovery.md first.\n");
    write_uri(move, &uri);
    struct mongo_region region = region_of_move(move);
    buffer_append_format(
        move->script,
        "    cat >\"$work/promote.js\" <<'END'\nconst tag = %s, region = \"%s\";\n"
        "const values = [region, \"%s\"];\n"
        "const isThere = (member) => values.includes(member.tags?.[tag]);\n%s%s%sEND\n"
        "    HEIR=\"$work/heir\" mongosh \"$uri\" ${MONGOSH_OPTIONS:-} --quiet "
        "--file \"$work/promote.js\"\n"
        "    cat >\"$work/elect.js\" <<'END'\n%sEND\n"
        "    uri=\"mongodb://$(cat \"$work/heir\")/?tls=%s&directConnection=true\"\n"
        "    mongosh \"$uri\" ${MONGOSH_OPTIONS:-} --quiet --file \"$work/elect.js\"\n",
        tag_text, region.name, region.atlas[0] == '\0' ? region.name : region.atlas,
        spec_writes_config(mongo) ? prefer_lines : "", choose_lines, step_down_lines, elect_lines,
        uri.tls ? "true" : "false");
    free(tag_text);
    return ERROR_OK;
}
