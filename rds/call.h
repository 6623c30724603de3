/* One request to RDS or CloudWatch, for the files that implement api.h. */
#ifndef RDS_CALL_H
#define RDS_CALL_H

#include "api.h"
#include "aws/client.h"

#define CALL_CHANGE_TIMEOUT_MS 10000

struct rds_api {
    uv_loop_t loop;
    const struct rds_command *command;
    struct aws_client *client;
};

struct call {
    const struct aws_service *service;
    const char *region, *action;
    struct aws_parameter parameters[AWS_PARAMETER_MAX];
    uint32_t count;
    bool is_change;
    uint64_t deadline_ms;

    bool has_ended, may_have_arrived;
    enum aws_outcome outcome;
    struct error error;
    struct aws_error refusal;
    struct buffer body; /* of a successful reply; the caller frees it */
    uint64_t wall_ms;   /* by AWS's clock, if the reply tells it */
};

/* Deadlines are times of this clock. */
uint64_t call_now_ms(void);

/* The call keeps the pointers that these two get. */
struct call call_begin(const char *region, const char *action, uint64_t deadline_ms);
void call_add(struct call *call, const char *name, const char *value);

void call_send_once(struct rds_api *api, struct call *call);
bool call_is_refused_as(const struct call *call, enum aws_error_class class);
/* Sets the error of a call that has failed. */
enum error_code call_say_failure(const struct rds_api *api, const struct call *call,
                                 struct error *error);
/* Sets the error for a global cluster or instance of the command that AWS doesn't know. */
enum error_code call_say_unknown(const struct rds_command *command, const char *region,
                                 struct error *error);

/* Adds pages to the facts until one shows the object, or none is left. Repeats a request whose
 * failure may pass, until the call's deadline. */
enum error_code call_read_pages(struct rds_api *api, struct call *call, enum rds_page page,
                                struct rds_facts *facts, struct error *error);

#endif
