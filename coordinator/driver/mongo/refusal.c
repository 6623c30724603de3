/* Classifies the errors with which MongoDB refuses a command, so that the executor knows whether to
 * wait, to retry, or to give the step up. The codes come from MongoDB's error_codes.yml. */
#include "op.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

enum remedy {
    /* A retry can succeed only after something has changed in the replica set. The step waits for
     * that. */
    REMEDY_WAIT,
    /* The cause is probably over soon. The next attempt reads the replica set again, and may
     * succeed. */
    REMEDY_RETRY,
    /* A retry would be refused too, until a person removes the cause. If such refusals continue,
     * the executor gives the step up. */
    REMEDY_PERSON,
};

/* The known refusals, by MongoDB's error code. The first row that matches a reply is used. */
static const struct refusal {
    int32_t code;
    enum remedy remedy;
    const char *words; /* text that the server's message must contain; NULL matches any */
    const char *advice;
} refusals[] = {
    /* If Noctua's MongoDB user lacks a permission, the step waits until a person grants it. Giving
     * the step up wouldn't work: Noctua would have to burn the step's fence, which changes the
     * config too, and so needs the same permission. */
    {13, REMEDY_WAIT, NULL,
     "give Noctua's user the role of docs/topics/mongodb.md"},     /* Unauthorized */
    {74, REMEDY_WAIT, NULL, "too few members answer the primary"}, /* NodeNotFound */
    {109, REMEDY_WAIT, NULL, ""},                                  /* ConfigurationInProgress */
    {117, REMEDY_WAIT, NULL, ""},    /* ConflictingOperationInProgress */
    {308, REMEDY_WAIT, NULL, ""},    /* CurrentConfigNotCommittedYet */
    {50, REMEDY_RETRY, NULL, ""},    /* MaxTimeMSExpired */
    {64, REMEDY_RETRY, NULL, ""},    /* WriteConcernTimeout */
    {90, REMEDY_RETRY, NULL, ""},    /* CallbackCanceled */
    {91, REMEDY_RETRY, NULL, ""},    /* ShutdownInProgress */
    {94, REMEDY_RETRY, NULL, ""},    /* NotYetInitialized */
    {125, REMEDY_RETRY, NULL, ""},   /* CommandFailed: a lost election */
    {189, REMEDY_RETRY, NULL, ""},   /* PrimarySteppedDown */
    {262, REMEDY_RETRY, NULL, ""},   /* ExceededTimeLimit */
    {10107, REMEDY_RETRY, NULL, ""}, /* NotWritablePrimary */
    {11600, REMEDY_RETRY, NULL, ""}, /* InterruptedAtShutdown */
    {11601, REMEDY_RETRY, NULL, ""}, /* Interrupted */
    {11602, REMEDY_RETRY, NULL, ""}, /* InterruptedDueToReplStateChange */
    {13435, REMEDY_RETRY, NULL, ""}, /* NotPrimaryNoSecondaryOk */
    {13436, REMEDY_RETRY, NULL, ""}, /* NotPrimaryOrSecondary */
    /* Code 103 (NewReplicaSetConfigurationIncompatible) has several causes. The first of the two
     * rows below adds advice for one cause, which concerns the default write concern. The second
     * row covers all other causes. One of those is that another config already has the version
     * number that Noctua sent. That needs no special handling, because Noctua sees the other config
     * when it next reads the set. */
    {103, REMEDY_PERSON, "default write concern",
     "run setDefaultRWConcern as `noctuactl ready` shows"},
    {103, REMEDY_PERSON, NULL, ""},
    {93, REMEDY_PERSON, NULL, ""}, /* InvalidReplicaSetConfig */
};

static const struct refusal *find_refusal(const struct mongo_reply *reply) {
    static const struct refusal unknown = {0, REMEDY_PERSON, NULL, ""};
    for (size_t i = 0; i < ARRAY_LENGTH(refusals); i++) {
        const struct refusal *row = &refusals[i];
        if (row->code == reply->server_code &&
            (row->words == NULL || strstr(reply->detail, row->words) != NULL)) {
            return row;
        }
    }
    return &unknown;
}

/* Returns the text after the last ":: caused by :: " in a server's message, or the whole message if
 * it has no such mark. The text before the mark is dropped, because it can be so long that the real
 * cause would be cut off in Noctua's message. */
static const char *cause_of(const char *message) {
    static const char mark[] = ":: caused by :: ";
    for (const char *at = strstr(message, mark); at != NULL; at = strstr(message, mark)) {
        message = at + sizeof mark - 1;
    }
    return message;
}

void mongo_refusal_explain(const char *host, const struct mongo_reply *reply,
                           struct driver_sent *ret) {
    const struct refusal *row = find_refusal(reply);
    bool advises = row->advice[0] != '\0';
    ret->retry_later = row->remedy == REMEDY_WAIT;
    ret->for_good = row->remedy == REMEDY_PERSON && reply->result == MONGO_RESULT_SERVER;
    ret->message = marked_format("%-.40s: %.*s (%" PRId32 ")%s%.55s", host, advises ? 140 : 195,
                                 reply->result == MONGO_RESULT_OK ? "ok" : cause_of(reply->detail),
                                 reply->server_code, advises ? ": " : "", row->advice);
}
