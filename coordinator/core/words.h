/* The sentences that state_apply writes into the state for people to read. Nodes compare their
 * states, so all versions in a group must write the same text. Never reword a sentence here. To
 * improve one, add a new sentence that is used from a new feature level on. The same holds for the
 * words of override kinds and of execution results in names.c, which are written into the state
 * too. */
#ifndef CORE_WORDS_H
#define CORE_WORDS_H

#define WORDS_NOT_BEGUN "not begun in time"
#define WORDS_NODES "the configured nodes changed"
#define WORDS_NEW_LEADER "a new leader before anything was sent"
#define WORDS_ALIVE "it was seen alive"
#define WORDS_OTHER_REGIONS "other regions say so now: the window starts anew"
#define WORDS_ITS_TIME "its time is over"
#define WORDS_LATER_FENCE "a fence of a later incarnation was read"
#define WORDS_STOPPED "automation was stopped"
#define WORDS_SPEC "the spec changed"
#define WORDS_MAINTENANCE "its region is in maintenance"
#define WORDS_REJECTED "rejected"
#define WORDS_CANCELLED "cancelled; nothing was sent"
#define WORDS_NEEDS "a step that it needs failed"
#define WORDS_AUTO "auto"
#define WORDS_CANCELLED_SENT "cancelled; what was asked for may still come"
#define WORDS_NEXT_MOVE "another move took its place"
#define WORDS_MOVED "the service moved meanwhile"
#define WORDS_ABORTED "the run was aborted"
#define WORDS_NOT_ANSWERED "nobody answered within 24 hours"
#define WORDS_LEFT_ALONE "the service was released"
#define WORDS_SCHEDULE "schedule"
#define WORDS_HOLDS "its runbook holds moves"
#define WORDS_DISPLACED "stopped: it waited for a person, and a new run needed its place"
#define WORDS_DECLARED_DEAD "its node was declared dead"
#define WORDS_LATE "it couldn't begin within ten minutes"
#define WORDS_WITHDRAWN "the active region is well again, and the new one is not"
#define WORDS_REPAIR "records pointed to a region that is down: "
#define WORDS_REPAIR_WITHDRAWN "the conditions of an automatic repair no longer hold"
#define WORDS_ERRORS "too many probes fail"
#define WORDS_ERRORS_NOW "it answers, but too many probes fail: the window starts anew"
#define WORDS_ERRORS_OVER "too few regions see its errors, or no region is clearly better"
#define WORDS_BEFORE_SWITCH "before_switch"
#define WORDS_AFTER "after"
#define WORDS_RUN_DONE "its run is done"
#define WORDS_RUN_NOT_DONE "its run didn't finish"
#define WORDS_RUN_TIMED_OUT "the runbook's timeout is over"
#define WORDS_STEP_GIVEN_UP "the move was cancelled, or its step released"
#define WORDS_MOVE_RUNS_IT "a move runs this runbook now"
#define WORDS_MOVE_NEEDS_PLACE "stopped: a move's before_switch needed its place"
#define WORDS_MOVED_AGAIN "the service moved again, or was released"
#define WORDS_ENDED "the new region can't take the users, and nothing was promoted"
#define WORDS_UNDO "undoes the move to a region that has failed: "
#define WORDS_REDIRECT "redirects the move from a region that has failed: "
#define WORDS_MOVE_ENDED "the move has ended"

#endif
