/* Warnings about the DNS names of a service: reasons why users might not follow a move, or might be
 * sent to another region without a move. The warnings are only displayed. They don't block any
 * operation, don't raise an alarm, and never make Noctua report that somebody else has changed the
 * zone.
 *
 * spec_judge_record finds the problems that the spec alone reveals. driver/zone_survey.h finds
 * those that require reading the zone or asking a resolver. */
#ifndef CONFIG_NAME_FINDINGS_H
#define CONFIG_NAME_FINDINGS_H

#include <stdint.h>

#include "core/spec.h"

#define NAME_FINDING_MAX 16 /* per service; further findings are only counted */
#define NAME_FINDING_SIZE 320

enum name_problem {
    NAME_LEFT_BEHIND,   /* a record that Noctua doesn't change on a move still directs users */
    NAME_REFUSED,       /* the DNS provider would refuse a record's value in the spec */
    NAME_LEADS_NOWHERE, /* a value in the spec doesn't resolve to any address */
    NAME_NO_EFFECT,     /* a move would change the record, but not where users end up */
    /* The DNS provider can send users to another region by itself, without waiting for an approval
     * or a step that the spec requires before users are moved. */
    NAME_MOVES_EARLY,
    /* The DNS provider can send users to another region by itself. Unlike with NAME_MOVES_EARLY,
     * the spec requires no approval or step that the provider would skip. */
    NAME_MOVES_ITSELF,
};

struct name_finding {
    enum name_problem problem;
    char words[NAME_FINDING_SIZE]; /* what is wrong, why it matters, and what to do */
};

/* A zeroed struct is an empty list. */
struct name_findings {
    uint32_t count;
    uint32_t left_out; /* the number of findings that didn't fit */
    struct name_finding items[NAME_FINDING_MAX];
};

/* Adds a warning about a DNS name to the list, unless the list already has one with the same text.
 * If the list is full, the warning is dropped and counted in `left_out`. The text is sanitized to
 * one line of valid UTF-8, so it can safely quote data from a zone. */
__attribute__((format(printf, 3, 4))) void name_findings_add(struct name_findings *findings,
                                                             enum name_problem problem,
                                                             const char *format, ...);
/* Adds all findings of `from`, which may be NULL. */
void name_findings_merge(struct name_findings *findings, const struct name_findings *from);

/* Checks one DNS record of a valid spec, and adds to `findings` a warning for each problem that
 * shows without a DNS look-up. `service` and `record` are indexes in the spec. */
void spec_judge_record(const struct spec *spec, uint32_t service, uint32_t record,
                       struct name_findings *findings);

/* Returns true if `name` is `domain` or a subdomain of it. Both must be in lower case, without a
 * trailing dot. */
bool name_is_within(const char *name, const char *domain);

/* Returns true if two values of a record send users to the same place. A value has one IP address
 * or DNS name per line. The comparison ignores the order of the lines, different spellings of an
 * IPv6 address, and the prefix "dualstack.". */
bool name_values_are_same(const char *a, const char *b);

#endif
