/* Warnings about the DNS names that a service moves: the reasons why users might not follow a move,
 * or might move without one. They are only shown to people. They refuse nothing, raise no alarm,
 * and never count as a foreign change.
 *
 * spec_judge_record finds what the spec alone shows. driver/zone_survey.h finds what needs the zone
 * or a resolver. */
#ifndef CONFIG_NAME_FINDINGS_H
#define CONFIG_NAME_FINDINGS_H

#include <stdbool.h>
#include <stdint.h>

#include "core/spec.h"

#define NAME_FINDING_MAX 16 /* per service; further findings are only counted */
#define NAME_FINDING_SIZE 320

enum name_problem {
    NAME_LEFT_BEHIND,   /* a record set leads users somewhere, and no move changes that */
    NAME_REFUSED,       /* the provider would refuse a value of the spec */
    NAME_LEADS_NOWHERE, /* a value of the spec gives users no address */
    NAME_NO_EFFECT,     /* a move would change the record, and take no user anywhere */
    /* The provider moves users by itself, before a person or a step that the spec asks for. */
    NAME_MOVES_EARLY,
    /* The provider moves users by itself, but the spec asks for nothing that must come first. */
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

/* Adds a finding, unless the list has one with the same words. The words become one line of valid
 * UTF-8, so they may quote a zone's content. */
__attribute__((format(printf, 3, 4))) void name_findings_add(struct name_findings *findings,
                                                             enum name_problem problem,
                                                             const char *format, ...);
/* Adds all findings of `from`, which may be NULL. */
void name_findings_merge(struct name_findings *findings, const struct name_findings *from);

/* Adds the findings about one record of a valid spec that need no look-up. `service` and `record`
 * are indexes in the spec. */
void spec_judge_record(const struct spec *spec, uint32_t service, uint32_t record,
                       struct name_findings *findings);

/* Whether the DNS name is `domain` or lies below it. Both are in lower case, without a last dot. */
bool name_is_within(const char *name, const char *domain);

/* Whether two values of a record lead to the same place. Each has one address or DNS name on each
 * line. Their order, the spelling of an address and a leading "dualstack." don't matter. */
bool name_values_are_same(const char *a, const char *b);

#endif
