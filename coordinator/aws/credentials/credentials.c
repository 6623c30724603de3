/* The cache of credentials (aws/credentials.h). It has one entry for the node's own identity and
 * one for each role. A single timer renews the entries and serves the callers that wait for them.
 */
#include "aws/credentials.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/backoff.h"
#include "base/log.h"
#include "base/text.h"
#include "base/allocate.h"
#include "aws/credential_source.h"

enum {
    /* Keys that never expire, such as keys in a file, are read again after this time, because
     * somebody may have replaced them. */
    REREAD_MS = 5 * 60 * 1000,
    EARLY_MS = 5 * 60 * 1000,
    RETRY_FIRST_MS = 1000,
    RETRY_LAST_MS = 60 * 1000,
    /* The assumed lifetime of new keys that seem to have expired already, which means that a clock
     * is wrong. */
    LIFE_WITHOUT_CLOCK_MS = 15 * 60 * 1000,
    /* Keys that nobody has requested for this long are no longer renewed. */
    FORGET_MS = 24 * 60 * 60 * 1000,
    /* The number under which the cache is its own user, when it needs the node's keys to assume a
     * role. */
    ROLE_FETCHER = 0,
};

struct waiter {
    struct waiter *next;
    uint32_t user_bit;
    credentials_cb on_keys;
    void *context;
};

struct entry {
    struct credentials *owner;
    struct entry *next;
    char role_arn[256], external_id[CREDENTIALS_EXTERNAL_ID_SIZE];
    struct aws_keys keys;
    uint32_t distrusted_by; /* the bits (bit_of) of the users to whom AWS refused these keys */
    bool have, fetching;
    bool expires;
    uint64_t expires_at_ms, renew_at_ms; /* CLOCK_BOOTTIME */
    uint64_t retry_at_ms;                /* after a failure */
    uint64_t asked_at_ms;
    uint32_t failures; /* in a row */
    struct error last_error;
    struct waiter *waiters, **waiters_end;
};

struct credentials {
    struct credentials_options options;
    struct credential_source source;
    uv_timer_t timer;
    struct entry *entries; /* the first is the node's own identity */
    uint32_t entry_count;
    bool stopped, closing;
    void (*on_closed)(void *context);
    void *close_context;
};

static const struct error cancelled = ERROR_OF(ERROR_CANCELLED, "cancelled");

static void on_timer(uv_timer_t *timer);

/* Two users with the same bit only wait for each other's new keys, which is harmless. */
static uint32_t bit_of(unsigned user) {
    return UINT32_C(1) << (user % 32);
}

static uint64_t now_ms(const struct credentials *credentials) {
    return clock_boottime_ms(credentials->options.clock);
}

static void wake(struct credentials *credentials, uint64_t delay_ms) {
    uv_update_time(credentials->options.loop);
    if (!uv_is_active((uv_handle_t *)&credentials->timer) ||
        uv_timer_get_due_in(&credentials->timer) > delay_ms) {
        uv_timer_start(&credentials->timer, on_timer, delay_ms, 0);
    }
}

uint64_t credentials_renew_after_ms(uint64_t life_ms, const struct entropy *entropy) {
    uint64_t after_ms = life_ms / 4 * 3;
    if (life_ms > EARLY_MS && life_ms - EARLY_MS < after_ms) {
        after_ms = life_ms - EARLY_MS;
    }
    return after_ms - entropy_between(entropy, 0, after_ms / 10);
}

/* --- fetching ------------------------------------------------------------------------------- */

static void entry_store(struct entry *entry, const struct credential_result *result) {
    struct credentials *owner = entry->owner;
    const struct credential *credential = result->credential;
    uint64_t now = now_ms(owner);
    entry->keys = credential->keys;
    entry->have = true;
    entry->distrusted_by = 0;
    entry->failures = 0;
    entry->expires = credential->expires;
    if (!credential->expires) {
        entry->renew_at_ms = now + REREAD_MS;
        return;
    }
    /* Compare the expiry with the issuer's clock if the reply has its time, because this machine's
     * clock may be wrong. */
    uint64_t issuer_ms =
        result->clock_wall_ms != 0 ? result->clock_wall_ms : clock_wall_ms(owner->options.clock);
    uint64_t life_ms = credential->expires_wall_ms > issuer_ms
                           ? credential->expires_wall_ms - issuer_ms
                           : LIFE_WITHOUT_CLOCK_MS;
    entry->expires_at_ms = now + life_ms;
    entry->renew_at_ms = now + credentials_renew_after_ms(life_ms, owner->options.entropy);
}

static void entry_fail(struct entry *entry, const struct error *error) {
    struct credentials *owner = entry->owner;
    uint64_t delay_ms = backoff_after_ms(entry->failures, RETRY_FIRST_MS, RETRY_LAST_MS);
    delay_ms = entropy_between(owner->options.entropy, delay_ms / 2, delay_ms);
    entry->retry_at_ms = now_ms(owner) + delay_ms;
    entry->last_error = *error;
    /* Make a permanent error retryable. A missing file or a refusal by STS must not look like a
     * permanent error of the target that the keys are for. */
    if (!error_retryable(error->code) && error->code != ERROR_CANCELLED) {
        entry->last_error.code = ERROR_NO_CREDENTIALS;
    }
    if (entry->failures < UINT32_MAX) {
        entry->failures++;
    }
    if (!owner->stopped) {
        LOG_EVENT(CREDENTIALS_NOT_RENEWED, LOG_TEXT("role", entry->role_arn),
                  LOG_BOOL("old_ones_kept", entry->have), LOG_TEXT("why", error->message));
    }
}

static void on_fetched(void *context, const struct credential_result *result) {
    struct entry *entry = context;
    struct credentials *owner = entry->owner;
    assert(entry->fetching);
    entry->fetching = false;
    if (result->error == NULL) {
        entry_store(entry, result);
    } else {
        entry_fail(entry, result->error);
        if (result->keys_refused && entry->role_arn[0] != '\0') {
            credentials_distrust(owner, ROLE_FETCHER, "", "");
        }
    }
    wake(owner, 0);
}

static void on_base_keys(void *context, const struct error *error, const struct aws_keys *keys) {
    struct entry *entry = context;
    struct credentials *owner = entry->owner;
    if (error != NULL || owner->stopped) {
        on_fetched(entry, &(struct credential_result){.error = error != NULL ? error : &cancelled});
        return;
    }
    struct sts_regions regions;
    credential_find_sts_regions(&owner->source, &regions);
    struct sts_role role = {entry->role_arn, entry->external_id, owner->source.session_name};
    sts_assume_role(owner->options.http, &regions, keys, &role, on_fetched, entry);
}

static void entry_fetch(struct entry *entry) {
    assert(!entry->fetching);
    entry->fetching = true;
    if (entry->role_arn[0] == '\0') {
        credential_source_fetch(&entry->owner->source, on_fetched, entry);
    } else {
        credentials_get(entry->owner, ROLE_FETCHER, "", "", on_base_keys, entry);
    }
}

/* --- serving -------------------------------------------------------------------------------- */

static void add_waiter(struct entry *entry, struct waiter *waiter) {
    waiter->next = NULL;
    *entry->waiters_end = waiter;
    entry->waiters_end = &waiter->next;
}

/* Gives the keys, or the error, to every waiter except those of the users in `still_waiting`. */
static void serve_waiters(struct entry *entry, uint32_t still_waiting, const struct error *error) {
    struct waiter *waiter = entry->waiters;
    entry->waiters = NULL;
    entry->waiters_end = &entry->waiters;
    while (waiter != NULL) {
        struct waiter *next = waiter->next;
        if ((waiter->user_bit & still_waiting) != 0) {
            add_waiter(entry, waiter);
        } else {
            waiter->on_keys(waiter->context, error, error == NULL ? &entry->keys : NULL);
            free(waiter);
        }
        waiter = next;
    }
}

static bool has_valid_keys(const struct entry *entry, uint64_t now) {
    return entry->have && (!entry->expires || now < entry->expires_at_ms);
}

static bool has_fresh_keys(const struct entry *entry, uint64_t now) {
    return has_valid_keys(entry, now) && entry->distrusted_by == 0;
}

/* Returns the time after which the entry needs attention again; UINT64_MAX: no timer is needed. */
static uint64_t entry_serve(struct entry *entry) {
    uint64_t now = now_ms(entry->owner);
    bool stopped = entry->owner->stopped;
    bool may_fetch = !stopped && !entry->fetching && now >= entry->retry_at_ms;
    bool wanted = entry->waiters != NULL ||
                  ((entry->have || entry->failures > 0) && now < entry->asked_at_ms + FORGET_MS);
    if (wanted && may_fetch && (!has_fresh_keys(entry, now) || now >= entry->renew_at_ms)) {
        entry_fetch(entry); /* the fetch may end inside this call */
    }
    bool fresh = has_fresh_keys(entry, now);
    if (!entry->fetching) {
        /* If the renewal failed, hand out the old keys anyway. AWS will refuse them if they are no
         * longer valid. */
        serve_waiters(entry, 0, entry->have ? NULL : stopped ? &cancelled : &entry->last_error);
    } else if (has_valid_keys(entry, now)) {
        serve_waiters(entry, entry->distrusted_by, NULL);
    }
    if (stopped || entry->fetching || !wanted) {
        return UINT64_MAX;
    }
    uint64_t due = fresh ? entry->renew_at_ms : now;
    due = due > entry->retry_at_ms ? due : entry->retry_at_ms;
    return due > now ? due - now : 1;
}

static void on_timer_closed(uv_handle_t *handle) {
    struct credentials *credentials = handle->data;
    struct entry *entry = credentials->entries;
    while (entry != NULL) {
        struct entry *next = entry->next;
        assert(entry->waiters == NULL && !entry->fetching);
        explicit_bzero(entry, sizeof *entry);
        free(entry);
        entry = next;
    }
    credentials->on_closed(credentials->close_context);
    free(credentials);
}

static void on_timer(uv_timer_t *timer) {
    struct credentials *credentials = timer->data;
    uint64_t soonest_ms = UINT64_MAX;
    bool is_fetching = false;
    /* A callback may add entries during this loop. That is safe, because entries are appended and
     * never removed. */
    for (struct entry *entry = credentials->entries; entry != NULL; entry = entry->next) {
        if (credentials->closing) {
            serve_waiters(entry, 0, &cancelled);
        } else {
            uint64_t delay_ms = entry_serve(entry);
            soonest_ms = delay_ms < soonest_ms ? delay_ms : soonest_ms;
        }
        is_fetching = is_fetching || entry->fetching;
    }
    if (credentials->closing && is_fetching) {
        return; /* a killed credential_process will exit soon and restart the timer */
    }
    if (credentials->closing) {
        uv_close((uv_handle_t *)&credentials->timer, on_timer_closed);
    } else if (soonest_ms != UINT64_MAX) {
        wake(credentials, soonest_ms);
    }
}

static struct entry *find_entry(struct credentials *credentials, const char *role_arn,
                                const char *external_id) {
    struct entry *entry = credentials->entries;
    while (entry != NULL && (!text_equal(entry->role_arn, role_arn) ||
                             !text_equal(entry->external_id, external_id))) {
        entry = entry->next;
    }
    return entry;
}

/* Returns the entry that a new role may take over: the least recently requested role that has no
 * waiter and no running fetch. Returns NULL if there is none. */
static struct entry *find_idle_entry(struct credentials *credentials) {
    struct entry *found = NULL;
    struct entry *entry = credentials->entries->next; /* never the node's own identity */
    for (; entry != NULL; entry = entry->next) {
        if (entry->waiters == NULL && !entry->fetching &&
            (found == NULL || entry->asked_at_ms < found->asked_at_ms)) {
            found = entry;
        }
    }
    return found;
}

static struct entry *add_entry(struct credentials *credentials, const char *role_arn,
                               const char *external_id) {
    struct entry *entry = NULL;
    if (credentials->entry_count > CREDENTIALS_ROLE_MAX) {
        entry = find_idle_entry(credentials);
    }
    if (entry == NULL) {
        entry = allocate_zeroed(sizeof *entry);
        struct entry **end = &credentials->entries;
        while (*end != NULL) {
            end = &(*end)->next;
        }
        *end = entry;
        credentials->entry_count++;
    }
    struct entry *next = entry->next;
    explicit_bzero(entry, sizeof *entry); /* an entry that is used again still has keys */
    *entry = (struct entry){.next = next, .owner = credentials, .waiters_end = &entry->waiters};
    bool ok = TEXT_COPY(entry->role_arn, role_arn) && TEXT_COPY(entry->external_id, external_id);
    assert(ok); /* the spec limits both to these sizes */
    return entry;
}

void credentials_get(struct credentials *credentials, unsigned user, const char *role_arn,
                     const char *external_id, credentials_cb on_keys, void *context) {
    assert(!credentials->closing);
    const char *external = role_arn[0] == '\0' ? "" : external_id;
    struct entry *entry = find_entry(credentials, role_arn, external);
    if (entry == NULL) {
        entry = add_entry(credentials, role_arn, external);
    }
    entry->asked_at_ms = now_ms(credentials);
    struct waiter *waiter = allocate_zeroed(sizeof *waiter);
    *waiter = (struct waiter){.user_bit = bit_of(user), .on_keys = on_keys, .context = context};
    add_waiter(entry, waiter);
    wake(credentials, 0);
}

void credentials_distrust(struct credentials *credentials, unsigned user, const char *role_arn,
                          const char *external_id) {
    struct entry *entry = find_entry(credentials, role_arn, role_arn[0] == '\0' ? "" : external_id);
    if (entry != NULL) {
        entry->distrusted_by |= bit_of(user);
    }
}

struct credentials *credentials_create(const struct credentials_options *options) {
    struct credentials *credentials = allocate_zeroed(sizeof *credentials);
    credentials->options = *options;
    credential_source_init(&credentials->source, options->loop, options->http, options->node,
                           options->region);
    add_entry(credentials, "", "");
    uv_timer_init(options->loop, &credentials->timer);
    credentials->timer.data = credentials;
    return credentials;
}

void credentials_stop(struct credentials *credentials) {
    credentials->stopped = true;
    credential_source_stop(&credentials->source);
}

void credentials_close(struct credentials *credentials, void (*on_closed)(void *context),
                       void *context) {
    assert(credentials->stopped && !credentials->closing);
    credentials->closing = true;
    credentials->on_closed = on_closed;
    credentials->close_context = context;
    wake(credentials, 0);
}
