/* noctuactl pki: the small certificate authority of a group. Works on files only. */
#include <stdio.h>

#include "base/text.h"
#include "commands.h"
#include "pki/pki.h"

static struct pki authority(const struct options *options) {
    return (struct pki){.directory = options->directory == NULL ? "pki" : options->directory,
                        .cluster = options->cluster,
                        .clock = &clock_system,
                        .overwrite = options->force};
}

int run_pki_init(const struct options *options) {
    struct pki pki = authority(options);
    struct error error = {0};
    pki.cluster = options->arguments[0];
    if (pki_init(&pki, options->days == 0 ? PKI_DAYS_CA : options->days, &error) != ERROR_OK) {
        return complain(&error);
    }
    streams_note_effect();
    (void)fprintf(output_for_words(options),
                  "%s/ca.pem  the group's certificate authority for %s; keep %s/ca.key offline\n",
                  pki.directory, pki.cluster, pki.directory);
    output_result(options,
                  json_pack("{ss+ss}", "file", pki.directory, "/ca.pem", "cluster", pki.cluster),
                  NULL);
    return EXIT_DONE;
}

int run_pki_issue(const struct options *options) {
    struct pki pki = authority(options);
    struct error error = {0};
    const char *kind = options->arguments[0];
    const char *name = options->arguments[1];
    const char *out = options->out == NULL ? name : options->out;
    char serial[PKI_SERIAL_SIZE];
    unsigned days = options->days == 0 ? PKI_DAYS_CERTIFICATE : options->days;
    enum error_code code;
    if (text_equal(kind, "node")) {
        code = pki_issue_node(&pki, name, options->names, options->name_count, days, out, serial,
                              &error);
    } else if (text_equal(kind, "user")) {
        code = pki_issue_user(&pki, name, options->role == NULL ? "viewer" : options->role,
                              options->owners, options->owner_count, days, out, serial, &error);
    } else {
        code = error_set(&error, ERROR_INVALID,
                         "pki issue node NAME or pki issue user NAME, not '%s'", kind);
    }
    if (code != ERROR_OK) {
        return complain(&error);
    }
    streams_note_effect();
    (void)fprintf(output_for_words(options), "%s/%s.pem  serial %s, %u days\n", out, kind, serial,
                  days);
    output_result(options,
                  json_pack("{ss+++sssI}", "file", out, "/", kind, ".pem", "serial", serial, "days",
                            (json_int_t)days),
                  NULL);
    return EXIT_DONE;
}

/* Says where the new revocation list is, and how to put it into effect. */
static int tell_of_list(const struct options *options, const struct pki *pki,
                        const struct pki_list *list) {
    char end[CLOCK_TEXT_SIZE];
    streams_note_effect();
    clock_format_utc((uint64_t)list->end_s * 1000, end);
    (void)fprintf(output_for_words(options),
                  "%s/crl.pem  %u revoked, valid until %s\n"
                  "Copy it to the tls directory of every node, then run there: systemctl reload "
                  "noctuad\n"
                  "Copy it to every user's directory that has a crl.pem as well.\n",
                  pki->directory, list->revoked, end);
    output_result(options,
                  json_pack("{ss+sIss}", "file", pki->directory, "/crl.pem", "revoked",
                            (json_int_t)list->revoked, "until_at", end),
                  NULL);
    return EXIT_DONE;
}

int run_pki_revoke(const struct options *options) {
    struct pki pki = authority(options);
    struct pki_list list;
    struct error error = {0};
    if (pki_revoke(&pki, options->arguments[0], &list, &error) != ERROR_OK) {
        return complain(&error);
    }
    return tell_of_list(options, &pki, &list);
}

int run_pki_crl(const struct options *options) {
    struct pki pki = authority(options);
    struct pki_list list;
    struct error error = {0};
    if (pki_crl(&pki, options->days, &list, &error) != ERROR_OK) {
        return complain(&error);
    }
    return tell_of_list(options, &pki, &list);
}
