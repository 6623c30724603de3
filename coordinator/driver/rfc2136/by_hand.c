/* Writes the `nsupdate` commands with which a person changes a zone's records without Noctua
 * (driver/by_hand.h). The commands send a single update, which changes all records or none, and
 * doesn't touch the fence (the TXT record that marks Noctua's last move). Even so, a delayed update
 * from Noctua can't undo the manual change, because Noctua's update requires the records to have
 * their old values. */
#include "driver/by_hand.h"

#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "record.h"

#define TXT_STRING_MAX 255 /* RFC 1035, section 3.3 */

/* Shell code that converts a key from any format that key.c accepts to the format that nsupdate
 * reads. The secret never appears in a command's arguments, where other users could see it. */
static const char convert_key[] =
    "    # nsupdate reads a key only in the form that tsig-keygen prints.\n"
    "    tr -d '\\000' <\"$file\" | tr '\\r' '\\n' |\n"
    "    LC_ALL=C tr -c 'A-Za-z0-9+/=._*#:\\n-' ' ' | awk '\n"
    "      { sub(/^ *key: *(-|$)/, \"\"); gsub(/:/, \" \") }\n"
    "      NR == 1 && /^ *# hmac-[^ ]+ +[^ ]+ +[^ ]+ *$/ { sub(/#/, \"\") }\n"
    "      { for (i = 1; i <= NF; i++) {\n"
    "        word = tolower($i)\n"
    "        if (in_comment || word ~ /^\\/\\*/) in_comment = word !~ /\\*\\/$/\n"
    "        else if (word ~ /^#/ || (word ~ /^\\/\\// && due != \"secret\")) next\n"
    "        else if (due != \"\") { key[due] = $i; due = later; later = \"\" }\n"
    "        else if (word ~ /^hmac-/) { key[\"algorithm\"] = $i; due = \"id\"; later = \"secret\" "
    "}\n"
    "        else if (word !~ /^-/) due = word == \"key\" ? \"id\" : word\n"
    "      } }\n"
    "      END { sub(/\\.$/, \"\", key[\"algorithm\"])\n"
    "        printf \"key \\\"%s\\\" { algorithm %s; secret \\\"%s\\\"; };\\n\",\n"
    "        tolower(key[\"id\"]), tolower(key[\"algorithm\"]), key[\"secret\"] }\n"
    "    ' >\"$work/key\"\n";

static void write_key(const struct by_hand *move, const char *reference) {
    const char *name = reference + strcspn(reference, ":");
    name += *name == ':';
    if (text_starts_with(reference, "env:")) {
        by_hand_set(move, "variable", name);
        buffer_append_text(move->script,
                           "    file=$work/variable\n"
                           "    printenv \"$variable\" >\"$file\" ||\n"
                           "      { echo \"Set $variable to the zone's key.\" >&2; exit 1; }\n");
    } else {
        by_hand_set(move, "file", name);
        buffer_append_text(
            move->script,
            "    file=${NOCTUA_SECRETS:-/etc/noctua/secrets}/$file\n"
            "    [ -r \"$file\" ] || { echo \"Can't read the key $file.\" >&2; exit 1; }\n");
    }
    buffer_append_text(move->script, convert_key);
}

/* Appends a TXT value in the notation of zone files, whose escapes are decimal and not octal. */
static void write_text(struct buffer *script, const char *value) {
    bool quoted = false;
    unsigned char byte;
    buffer_append_text(script, "\"");
    for (size_t length = 0; zone_next_txt_byte(&value, &quoted, &byte); length++) {
        bool is_plain = byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\';
        buffer_append_text(script, length > 0 && length % TXT_STRING_MAX == 0 ? "\" \"" : "");
        buffer_append_format(script, is_plain ? "%c" : "\\%03d", byte);
    }
    buffer_append_text(script, "\"");
}

static enum error_code write_record(const struct by_hand *move, const struct spec_record *record,
                                    struct error *error) {
    const char *text = record->value[move->to].text;
    bool is_cname = record->kind == RECORD_CNAME;
    struct zone_record set = {.value_count = 0};
    if (text[0] == '\0') {
        return error_set(error, ERROR_INVALID, "record %.150s has no value for %s", record->name,
                         move->spec->regions[move->to].name);
    }
    (void)TEXT_COPY(set.name, record->name);
    (void)TEXT_COPY(set.type, record->type);
    /* Store the value with zone_record_update_values, so that a TXT value is quoted exactly as when
     * Noctua itself changes the record. That function can only replace an existing value, so first
     * give the record set the placeholder value "?". */
    enum error_code code = zone_record_set_values(&set, "?", error);
    code = code == ERROR_OK ? zone_record_update_values(&set, text, error) : code;
    buffer_append_format(move->script, "prereq yxrrset %s. %s\n", set.name, set.type);
    /* The script replaces a record by deleting the old value and adding the new one. For a CNAME,
     * omit the deletion, because adding a CNAME replaces the old one. In a DNSSEC-signed zone, the
     * name server Knot loses both CNAMEs if one update deletes the old one and adds the new one. */
    if (!is_cname) {
        buffer_append_format(move->script, "update delete %s. %s\n", set.name, set.type);
    }
    for (const char *value = zone_record_value(&set, NULL); code == ERROR_OK && value != NULL;
         value = zone_record_value(&set, value)) {
        buffer_append_format(move->script, "update add %s. %u %s ", set.name,
                             (unsigned)record->ttl_s, set.type);
        if (text_equal(set.type, "TXT")) {
            write_text(move->script, value);
        } else {
            buffer_append_format(move->script, "%s%s", value, is_cname ? "." : "");
        }
        buffer_append_text(move->script, "\n");
    }
    zone_record_finish(&set);
    return code;
}

enum error_code rfc2136_by_hand(const struct by_hand *move, uint32_t target_number,
                                struct error *error) {
    assert(target_number < move->spec->services[move->service].zone_count);
    const struct spec_service *service = &move->spec->services[move->service];
    const struct spec_zone *zone = &service->zones[target_number];
    enum error_code code = ERROR_OK;
    char host[URL_SIZE];
    uint16_t port = spec_zone_server(zone, host);
    write_key(move, zone->key);
    buffer_append_format(
        move->script,
        "    # One update changes all records. NXRRSET means that one is missing.\n"
        "    nsupdate -v -k \"$work/key\" <<'END'\n"
        "server %s %u\nzone %s.\ncheck-names no\n",
        host, (unsigned)port, spec_zone_name(zone, (char[DNS_NAME_SIZE]){0}));
    for (uint32_t i = 0; i < service->record_count && code == ERROR_OK; i++) {
        if (service->records[i].zone == target_number) {
            code = write_record(move, &service->records[i], error);
        }
    }
    buffer_append_text(move->script, "send\nEND\n");
    return code;
}
