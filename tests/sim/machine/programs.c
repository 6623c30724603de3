#include "programs.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "core/limits.h"
#include "outside/runbooks.h"
#include "program/program.h"
#include "world.h"

#define GRACE_US (10 * SIM_SECOND) /* between SIGTERM and SIGKILL */

struct program {
    char id[EID_SIZE];
    uint64_t begins_us, ends_us; /* it begins once its record is on the disk */
    enum program_end end;
    int32_t number;
    bool is_lost;      /* it leaves no result */
    bool is_stopped;   /* somebody has asked for its end */
    bool is_forgotten; /* this machine knows nothing of it any more */
    bool never_began;  /* the power went before its record was on the disk */
    /* Of the programs of the runbook `before_switch`: */
    bool is_of_store;
    bool is_disarmed; /* it changes the store no more */
    uint32_t service;
    uint64_t started_us;
};

struct sim_machine {
    struct program *programs;
    uint32_t count, room;
    uint64_t records_since; /* 0: the folder of records is new */
};

static struct program *find(const struct sim_node *node, const char *id) {
    const struct sim_machine *machine = node->machine;
    for (uint32_t i = machine == NULL ? 0 : machine->count; i-- > 0;) {
        if (text_equal(machine->programs[i].id, id) && !machine->programs[i].is_forgotten) {
            return &machine->programs[i];
        }
    }
    return NULL;
}

static struct sim_machine *machine_of(struct sim_node *node) {
    if (node->machine == NULL) {
        node->machine = calloc(1, sizeof *node->machine);
    }
    if (node->machine == NULL) {
        abort();
    }
    return node->machine;
}

static struct program *add(struct sim_node *node) {
    struct sim_machine *machine = machine_of(node);
    if (machine->count == machine->room) {
        machine->room = machine->room == 0 ? 16 : 2 * machine->room;
        machine->programs = realloc(machine->programs, machine->room * sizeof machine->programs[0]);
    }
    if (machine->programs == NULL) {
        abort();
    }
    return &machine->programs[machine->count++];
}

void programs_destroy(struct sim_machine *machine) {
    free(machine == NULL ? NULL : machine->programs);
    free(machine);
}

void programs_power_cut(struct sim_node *node) {
    uint64_t now_us = sim_now(node->sim);
    for (uint32_t i = 0; node->machine != NULL && i < node->machine->count; i++) {
        struct program *program = &node->machine->programs[i];
        if (now_us < program->begins_us) {
            program->is_forgotten = true;
            program->never_began = true;
        } else if (now_us < program->ends_us) {
            sim_say(node->sim, node->name, "%s dies with its machine", program->id);
            program->ends_us = now_us;
            program->is_lost = true;
        }
    }
}

void programs_forget(struct sim_node *node) {
    for (uint32_t i = 0; node->machine != NULL && i < node->machine->count; i++) {
        node->machine->programs[i].is_forgotten = true;
    }
}

void programs_lose_folder(struct sim_node *node) {
    programs_forget(node);
    machine_of(node)->records_since = 0;
}

/* Also what its machine has forgotten. */
static const struct program *find_anywhere(const struct sim *sim, const char *id) {
    for (uint32_t n = 0; n < sim->node_count; n++) {
        const struct sim_machine *machine = sim->nodes[n].machine;
        for (uint32_t i = machine == NULL ? 0 : machine->count; i-- > 0;) {
            if (text_equal(machine->programs[i].id, id) && !machine->programs[i].never_began) {
                return &machine->programs[i];
            }
        }
    }
    return NULL;
}

bool programs_has_begun(const struct sim *sim, const char *id) {
    return find_anywhere(sim, id) != NULL;
}

bool programs_is_running(const struct sim *sim, const char *id) {
    const struct program *program = find_anywhere(sim, id);
    return program != NULL && sim->now_us < program->ends_us;
}

bool programs_has_succeeded(const struct sim *sim, const char *id) {
    const struct program *program = find_anywhere(sim, id);
    return program != NULL && sim->now_us >= program->ends_us && !program->is_lost &&
           program->end == PROGRAM_EXITED && program->number == 0;
}

/* --- the store --- */

void programs_disarm(struct sim *sim, uint32_t service) {
    for (uint32_t n = 0; n < sim->node_count; n++) {
        struct sim_machine *machine = sim->nodes[n].machine;
        for (uint32_t i = 0; machine != NULL && i < machine->count; i++) {
            machine->programs[i].is_disarmed |= machine->programs[i].service == service;
        }
    }
}

struct store_change {
    struct sim_node *node;
    uint32_t place; /* of the program on its machine */
    uint32_t region;
    bool is_writable;
};

static void on_store_change(void *context) {
    struct store_change change = *(struct store_change *)context;
    const struct program *program = &change.node->machine->programs[change.place];
    free(context);
    if (!program->is_disarmed && !program->never_began &&
        sim_now(change.node->sim) < program->ends_us) {
        store_set(change.node->sim, program->service, change.region, change.is_writable);
    }
}

/* First the old region, then the new one. A program that doesn't succeed may do less. */
static void plan_store_changes(struct sim_node *node, const struct program_request *request) {
    struct sim *sim = node->sim;
    uint32_t place = node->machine->count - 1;
    const struct program *program = &node->machine->programs[place];
    bool succeeds = program->end == PROGRAM_EXITED && program->number == 0;
    uint64_t count = succeeds ? 2 : chance_below(&sim->chance, 3);
    uint64_t at_us = program->begins_us;
    for (uint64_t i = 0; i < count; i++) {
        struct store_change *change = malloc(sizeof *change);
        if (change == NULL) {
            abort();
        }
        *change = (struct store_change){
            node, place, world_region_named(i == 0 ? request->from : request->to), i == 1};
        at_us = chance_between(&sim->chance, at_us, program->ends_us - 1);
        sim_at(sim, at_us, on_store_change, change);
    }
}

struct night_work {
    struct sim_node *node;
    uint32_t place; /* of the program on its machine */
    struct night_program what;
};

/* When the program begins, and again just before it would end. */
static void on_night_work(void *context) {
    struct night_work *work = context;
    struct sim *sim = work->node->sim;
    struct program *program = &work->node->machine->programs[work->place];
    if (program->never_began || program->is_lost) {
        night_fail_run(sim, &work->what);
    } else if (!program->is_disarmed && sim->now_us == program->begins_us) {
        night_begin_program(sim, &work->what);
        sim_at(sim, program->ends_us - 1, on_night_work, work);
        return;
    } else if (!program->is_disarmed && !program->is_stopped) {
        program->number = !night_end_program(sim, &work->what);
    }
    free(work);
}

/* In a night, a program's result follows from the state of the world. */
static void plan_night_work(struct sim_node *node, const struct program_request *request) {
    uint32_t place = node->machine->count - 1;
    struct program *program = &node->machine->programs[place];
    struct night_work *work = malloc(sizeof *work);
    if (work == NULL) {
        abort();
    }
    *work = (struct night_work){node,
                                place,
                                {night_step_of(request->command), world_region_named(request->from),
                                 world_region_named(request->to),
                                 text_equal(request->move_kind, "switchover")}};
    program->ends_us = program->begins_us + night_step_us(node->sim, work->what.step);
    sim_at(node->sim, program->begins_us, on_night_work, work);
}

/* A program of the runbook is about to start. Where an older one is excused, its changes are too.
 */
static void judge_others(struct sim *sim, uint32_t service) {
    for (uint32_t n = 0; n < sim->node_count; n++) {
        struct sim_machine *machine = sim->nodes[n].machine;
        for (uint32_t i = 0; machine != NULL && i < machine->count; i++) {
            struct program *other = &machine->programs[i];
            if (other->is_of_store && other->service == service && !other->is_disarmed &&
                !other->never_began && sim->now_us < other->ends_us) {
                judge_users_overlap(&sim->nodes[n], service, other->id, other->started_us);
                other->is_disarmed = true;
            }
        }
    }
}

/* --- program/program.h, but for what report.c has --- */

static void draw_course(struct sim *sim, uint32_t timeout_ms, struct program *ret) {
    struct runbook_fate fate;
    uint64_t timeout_us = timeout_ms * SIM_MS;
    runbooks_draw_fate(sim->runbooks, timeout_us, &fate);
    ret->begins_us = sim->now_us + fate.sync_us;
    ret->ends_us = ret->begins_us + fate.runs_us;
    ret->is_lost = fate.is_lost;
    ret->end = PROGRAM_EXITED;
    ret->number = fate.fails;
    if (fate.runs_us >= timeout_us) {
        ret->end = PROGRAM_TIMED_OUT;
        ret->number = 0;
        ret->ends_us = ret->begins_us + timeout_us + (fate.ignores_signals ? GRACE_US : 0);
    }
}

enum error_code program_check(const char *programs, const char *command, struct error *error) {
    const struct sim_node *node = sim_current();
    (void)programs;
    return runbooks_node_lacks(node->sim->runbooks, node, command)
               ? error_set(error, ERROR_NOT_FOUND, "there is no %s", command)
               : ERROR_OK;
}

uint64_t program_records_since(const char *data, uint64_t boot) {
    struct sim_machine *machine = machine_of(sim_current());
    (void)data;
    machine->records_since = machine->records_since == 0 ? boot : machine->records_since;
    return machine->records_since;
}

enum error_code program_read_output(const char *data, const char *id, struct buffer *out,
                                    bool *ret_is_tail, struct error *error) {
    (void)data, (void)out, (void)ret_is_tail;
    return error_set(error, ERROR_NOT_FOUND, "nobody here reads the output of %s", id);
}

void program_tell_dead_regions(const char *data, const char *service, const char *regions) {
    (void)data, (void)service, (void)regions; /* no simulated program reads them */
}

enum error_code program_start(const struct program_request *request, struct error *error) {
    struct sim_node *node = sim_current();
    struct sim *sim = node->sim;
    sim_crash_point();
    if (find(node, request->id) != NULL) {
        return error_set(error, ERROR_EXISTS, "%s was started before", request->id);
    }
    if (node->disk.files_fail || disk_is_full(&node->disk)) {
        return error_set(error, ERROR_IO, "can't keep a program's result");
    }
    if (runbooks_node_lacks(sim->runbooks, node, request->command) ||
        runbooks_lacks_program(sim->runbooks)) {
        return error_set(error, ERROR_NOT_FOUND, "there is no %s", request->command);
    }
    struct program program = {.is_of_store = text_starts_with(request->command, STORE_PREFIX),
                              .service = state_find_service(node_state(node), request->service),
                              .started_us = sim->now_us};
    (void)TEXT_COPY(program.id, request->id);
    draw_course(sim, request->timeout_ms, &program);
    judge_program(node, request->id, request->command);
    if (program.is_of_store) {
        judge_others(sim, program.service);
        if (text_equal(request->from, request->to)) {
            sim_broken(sim, "a run leads to another region (36)", "%s is to leave %s for %s",
                       request->id, request->from, request->to);
        }
    }
    *add(node) = program;
    if (sim->options.of_night) {
        plan_night_work(node, request);
    } else if (text_equal(request->command, STORE_PROGRAM)) {
        plan_store_changes(node, request);
    }
    sim_say(sim, node->name, "starts %s: %s, for %.1f s", request->id, request->command,
            (double)(program.ends_us - program.begins_us) / 1e6);
    sim_crash_point();
    return ERROR_OK;
}

enum error_code program_look(const char *data, const char *id, struct program_report *ret,
                             struct error *error) {
    const struct sim_node *node = sim_current();
    const struct program *program = find(node, id);
    uint64_t now_us = sim_now(node->sim);
    (void)data;
    if (node->disk.files_fail) {
        return error_set(error, ERROR_IO, "can't read a program's result");
    }
    memset(ret, 0, sizeof *ret);
    if (program == NULL) {
        ret->state = PROGRAM_NONE;
    } else if (now_us < program->ends_us) {
        ret->state = PROGRAM_RUNNING;
    } else if (program->is_lost) {
        ret->state = PROGRAM_UNKNOWN;
    } else {
        ret->state = PROGRAM_ENDED;
        ret->end = program->end;
        ret->number = program->number;
        (void)TEXT_COPY(ret->output, "so much for that\n");
    }
    return ERROR_OK;
}

enum error_code program_stop(const char *data, const char *id, struct error *error) {
    const struct sim_node *node = sim_current();
    struct program *program = find(node, id);
    uint64_t now_us = sim_now(node->sim);
    (void)data;
    if (program == NULL || now_us >= program->ends_us) {
        return error_set(error, ERROR_NOT_FOUND, "%s isn't running", id);
    }
    if (!program->is_stopped) {
        uint64_t ends_us = now_us + (program->number == 0 ? SIM_SECOND : GRACE_US);
        sim_say(node->sim, node->name, "stops %s", id);
        program->is_stopped = true;
        program->end = PROGRAM_STOPPED;
        program->number = 0;
        program->ends_us = ends_us < program->ends_us ? ends_us : program->ends_us;
    }
    return ERROR_OK;
}
