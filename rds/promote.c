/* noctua-rds promote: reads AWS again and again, and does what promotion.h decides. */
#include <stdio.h>
#include <uv.h>

#include "base/clock.h"
#include "base/entropy.h"
#include "base/text.h"
#include "commands.h"
#include "variables.h"

#define READ_EVERY_MS 3000
#define JITTER_MS 500

/* Returns the facts, or NULL after an error, which is then the promotion's trouble. */
static const struct rds_facts *read_region(struct rds_api *api, const char *region,
                                           struct rds_promotion *promotion,
                                           struct rds_facts *facts) {
    struct error error;
    if (rds_read(api, region, facts, &error) != ERROR_OK) {
        promotion->trouble = error;
        error_add_prefix(&promotion->trouble, "%s", region);
        return NULL;
    }
    return facts;
}

static struct rds_decision look(struct rds_api *api, const char *region,
                                struct rds_promotion *promotion, struct rds_facts *there) {
    static struct rds_facts source; /* large */
    const struct rds_facts *read = read_region(api, region, promotion, there);
    const char *writer = read == NULL ? NULL : rds_promotion_writer(promotion, read);
    promotion->is_writer_dead = writer != NULL && rds_is_voted_dead(writer);
    const char *from = read == NULL ? NULL : rds_promotion_source(promotion, read);
    const struct rds_facts *of_source =
        from == NULL ? NULL : read_region(api, from, promotion, &source);
    /* The reading of a silent region takes seconds, in which the vote may have ended. */
    promotion->is_writer_dead = promotion->is_writer_dead && rds_is_voted_dead(writer);
    return rds_promotion_decide(promotion, read, of_source, clock_boottime_ms(&clock_system));
}

enum error_code rds_promote(struct rds_api *api, const char *from, const char *region,
                            enum rds_move move, struct error *error) {
    static struct rds_facts there;
    struct rds_promotion promotion = {.move = move,
                                      .from = from,
                                      .leads_to_users =
                                          text_equal(rds_variable("NOCTUA_USERS_REGION"), region)};
    struct rds_decision last = {.words = ""};
    for (;;) {
        struct rds_decision decision = look(api, region, &promotion, &there);
        if (decision.next == RDS_GIVE_UP) {
            return error_set(error, ERROR_REFUSED, "%s", decision.words);
        }
        if (!text_equal(decision.words, last.words)) {
            (void)puts(decision.words);
            (void)fflush(stdout);
        }
        if (decision.next == RDS_SUCCEED) {
            return ERROR_OK;
        }
        if (decision.next == RDS_SEND) {
            enum rds_answer answer =
                rds_send(api, decision.change, decision.at, &there, &promotion.trouble);
            rds_promotion_note(&promotion, answer, clock_boottime_ms(&clock_system));
        }
        last = decision;
        uv_sleep(
            (unsigned)entropy_between(&entropy_system, READ_EVERY_MS - JITTER_MS, READ_EVERY_MS));
    }
}
