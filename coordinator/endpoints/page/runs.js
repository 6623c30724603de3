// Runbooks and their runs.

import { commandLine, element, fold, marked, note, rowList, section, tag } from "./dom.js";
import { ago, duration, joined, moment, wholeDuration } from "./words.js";

/** @typedef {import("./dom.js").Tone} Tone */

const SHOWN_MAX = 5;

/** @type {Record<string, Tone>} */
const STEP_TONES = { waiting: "idle", started: "move", done: "well", skipped: "watch" };

/** @param {Run} run @param {number} now @returns {[Tone, string]} */
function runState(run, now) {
    const step = `step ${run.step} of ${run.steps.length}`;
    if (run.ended_at === null) {
        return run.waits ? ["bad", `waits for a person at ${step}`] : ["move", `runs ${step}`];
    }
    const words = `${run.phase} ${ago(run.ended_at, now)}`;
    return run.phase === "done" ? ["well", `${words}, took ${duration(run.took_ms ?? 0)}`]
        : [run.phase === "aborted" ? "watch" : "bad", words];
}

/** @param {Runbook} runbook @param {Group} group */
function runbookRow(runbook, group) {
    const now = Date.parse(group.wall_at);
    const last = group.runs.find((run) => run.service === runbook.service && run.runbook === runbook.runbook);
    /** @type {[Tone, string]} */
    const [tone, state] = last ? runState(last, now)
        : runbook.good_at === null ? ["idle", "has not run yet"] : ["well", `done ${ago(runbook.good_at, now)}`];
    const row = element("li.pair", { "data-key": `${runbook.service} ${runbook.runbook}` },
        tag("div", marked(tone, runbook.runbook), note(runbook.service)),
        tag("div", state, note(runbook.next_at && `next: ${moment(runbook.next_at, now)}`)));
    return { row, rank: ["bad", "move", "watch", "well", "idle"].indexOf(tone) };
}

/** How each runbook ran last; those that need a person come first. @param {Runbook[]} runbooks @param {Group} group */
export function runbooksSection(runbooks, group) {
    const rows = runbooks.map((runbook) => runbookRow(runbook, group)).sort((a, b) => a.rank - b.rank);
    return rows.length > 0 && section("Runbooks", rowList(rows.map(({ row }) => row), SHOWN_MAX));
}

/** @param {RunStep} step */
function stepRow(step) {
    const time = step.took_ms !== null && (step.phase === "started" ? wholeDuration : duration)(step.took_ms);
    return tag("li.pair",
        tag("div", marked(STEP_TONES[step.phase] ?? "bad", joined([step.kind, step.text], " ")),
            note(step.trouble ?? step.detail)),
        tag("div", joined([step.phase, time]), step.usual_ms !== null && note(`usually ${duration(step.usual_ms)}`)));
}

/** @param {Run} run @param {number} now */
function runRow(run, now) {
    const [tone, state] = runState(run, now);
    const steps = fold("steps", [tag("b", `${run.runbook}, run ${run.number}`), ": ", tag(`span.${tone}`, state)],
        note(joined([`begun by ${run.actor} at ${moment(run.began_at, now)}`, run.reason && `“${run.reason}”`])),
        tag("ol.rows", run.steps.map(stepRow)),
        run.choices.map((command) => commandLine("", command)));
    steps.toggleAttribute("open", run.ended_at === null);
    return element("li.run", { "data-key": String(run.number) }, steps);
}

/** @param {Run[]} runs @param {number} now */
export function runsSection(runs, now) {
    return runs.length > 0 && section("Runs", rowList(runs.map((run) => runRow(run, now)), SHOWN_MAX));
}
