// An operation's steps on one time axis, beside the time that they usually take.

import { commandLine, element, fold, marked, note, serviceLink, tag, unbroken } from "./dom.js";
import { count, duration, grouped, isMove, joined, listed, moment, resultWords, took, wholeDuration } from "./words.js";

/** @typedef {{step: Step, fromMs: number, tookMs: number | null, hasEnded: boolean}} Span tookMs null: not begun */

const CHARTS_MAX = 2;
const NAMED_MAX = 3; // services in a line that counts operations
const AXES_S = [1, 2, 4, 10, 20, 40, 60, 90, 120, 240, 600, 1200, 3600];

/** By the step's kind; `$` is its target. @type {Record<string, string>} */
const STEP_TITLES = {
    adopt: "Write the fence $",
    before_switch: "Run the runbook $",
    capacity: "Wait for enough copies",
    dns: "Change DNS: $",
    force: "Force a new config on $",
    lease: "Wait until the old lease ends",
    lower: "Lower the copies of $",
    prefer: "Prefer the new region in the database",
    promote: "Promote $",
    readmit: "Readmit $",
    scale: "Raise the copies of $",
    settle: "Settle an earlier request to $",
    switch: "Switch the endpoints",
    unmark: "Remove the fence $",
    writable: "Wait until the databases are primary",
    write: "Prove that the database takes writes",
};

/** @param {Step} step */
function stepTitle(step) {
    const title = STEP_TITLES[step.kind] ?? `${step.name}: $`;
    return title.replace("$", () => step.target ?? "");
}

/**
 * Where each step lies on the axis. A step that has not begun is placed after the steps that it needs.
 * @param {Operation} operation @param {number} beganAt @param {number} nowMs since then
 */
function spansOf(operation, beganAt, nowMs) {
    /** @type {Span[]} */
    const spans = [];
    const endOf = (/** @type {Span} */ { step, fromMs, tookMs, hasEnded }) =>
        fromMs + Math.max(tookMs ?? 0, hasEnded ? 0 : step.usual_ms ?? 0);
    for (const step of operation.steps) {
        const needed = spans.filter((span) => step.needs.includes(span.step.name));
        const freeMs = Math.max(0, ...needed.map(endOf));
        // A step that only waits has no beginning in the log.
        const waits = ["capacity", "lease"].includes(step.kind) && needed.every((span) => span.hasEnded);
        const startMs = waits ? freeMs : step.started_at === null ? null : Date.parse(step.started_at) - beganAt;
        const endMs = step.ended_at === null ? nowMs : Date.parse(step.ended_at) - beganAt;
        spans.push({
            step,
            fromMs: Math.max(0, startMs ?? Math.max(freeMs, nowMs)),
            tookMs: startMs === null ? null : Math.max(0, endMs - startMs),
            hasEnded: step.ended_at !== null,
        });
    }
    return { spans, lengthMs: Math.max(nowMs, ...spans.map(endOf)) };
}

/** @param {Span} span @returns {[import("./dom.js").Tone, string]} */
function stepState({ step, tookMs, hasEnded }) {
    if (tookMs === null) {
        return ["idle", "to come"];
    }
    if (!hasEnded) {
        return ["move", `${wholeDuration(tookMs)} so far`];
    }
    return step.phase === "done" ? ["well", `done in ${took(tookMs)}`] : ["bad", step.phase];
}

/** @param {string} kind @param {number} fromMs @param {number} lengthMs @param {number} axisMs */
function bar(kind, fromMs, lengthMs, axisMs) {
    const left = Math.min(100, (100 * fromMs) / axisMs);
    const width = Math.min(100 - left, (100 * lengthMs) / axisMs);
    return element(`i.${kind}`, { "data-key": kind, "style": `left: ${left}%; width: ${width}%` });
}

/** @param {Span} span @param {number} axisMs @param {number | null} nowMs */
function stepRow(span, axisMs, nowMs) {
    const { step, fromMs, tookMs } = span;
    const [tone, state] = stepState(span);
    const words = tone === "well" ? null : step.trouble ?? step.detail;
    return element(`li.is-${tone}`, { "data-key": step.name },
        tag("div.what", marked(tone, unbroken(stepTitle(step))),
            note(joined([words, step.attempts > 1 && `attempt ${step.attempts}`]))),
        tag("div.state", state, step.usual_ms !== null && note(`usually ${duration(step.usual_ms)}`)),
        element("div.track", { "aria-hidden": "true" },
            step.usual_ms !== null && bar("usual", fromMs, step.usual_ms, axisMs),
            tookMs !== null && bar("took", fromMs, tookMs, axisMs),
            nowMs !== null && bar("now", nowMs, 0, axisMs)));
}

/** @param {Operation} operation @param {number} now */
export function operationChart(operation, now) {
    const beganAt = operation.began_at === null ? now : Date.parse(operation.began_at);
    const nowMs = (operation.ended_at === null ? now : Date.parse(operation.ended_at)) - beganAt;
    const { spans, lengthMs } = spansOf(operation, beganAt, nowMs);
    const axisMs = 1000 * (AXES_S.find((s) => 1000 * s >= lengthMs) ?? Math.ceil(lengthMs / 7200000) * 7200);
    const usual = operation.usual_at === null ? "usually (an estimate)"
        : `usually (the move of ${moment(operation.usual_at, now)})`;
    return tag("div.panel.chart",
        element("div.axis", { "aria-hidden": "true" },
            tag("div.legend", tag("span", tag("i.took"), "this time"), tag("span", tag("i.usual"), usual)),
            tag("div.ticks", [0, axisMs / 2, axisMs].map((ms) => tag("span", duration(ms))))),
        tag("ol", spans.map((span) => stepRow(span, axisMs, operation.open ? nowMs : null))),
        operation.course && tag("div.foot.course", unbroken(operation.course.text)),
        operation.cancel && tag("div.foot", commandLine("To stop it between two steps", operation.cancel)));
}

/** "Failover from us-east-1 to us-west-2" @param {Operation} operation */
export function operationTitle({ kind, from, to, turn }) {
    if (turn === "undo") {
        return `Undo of the move to ${from}, back to ${to}`;
    }
    const name = kind.charAt(0).toUpperCase() + kind.slice(1);
    return isMove(kind) ? `${name} from ${from} to ${to}` : `${name} in ${to}`;
}

/** Who began it, when and why. @param {Operation} operation @param {number} now */
export function operationOrigin(operation, now) {
    const who = operation.automatic ? "automatically" : `by ${operation.actor}`;
    const how = operation.open ? operation.phase === "cancelling" && "is being cancelled" : resultWords(operation);
    return joined([`begun ${who} at ${moment(operation.began_at, now)}`, how,
        !operation.automatic && operation.reason && `“${operation.reason}”`]);
}

/** @typedef {{name: string, operation: Operation}} Open */

/** @param {Open} open @param {number} now */
function operationSection({ name, operation }, now) {
    return element("section.operation", { "data-key": `move ${name}` },
        tag("div.heading",
            tag("h2", serviceLink(name), ": ", unbroken(operationTitle(operation))),
            note(operationOrigin(operation, now))),
        operationChart(operation, now));
}

/** Says what an operation is doing. Copies are raised beside the other steps, so that step is named last.
 * @param {Open} open */
function activity({ operation }) {
    const rest = operation.steps.filter((step) => step.ended_at === null);
    const step = rest.find(({ kind }) => kind !== "scale") ?? rest[0];
    const title = step ? (STEP_TITLES[step.kind] ?? step.name).replace(/(:| of| on| to)? \$/, "") : "Finish";
    return joined([title, operation.course?.held && "held", step !== undefined && step.attempts > 1 && "retrying"]);
}

/** One line for each activity, the rarest first, so that a move that lags behind is named. A service's link
 * leads to its chart.
 * @param {[Open, ...Open[]]} alike operations with the same title @param {number} now */
function operationsSection(alike, now) {
    const title = operationTitle(alike[0].operation);
    const lines = grouped(alike, activity).sort((a, b) => a.length - b.length).map((some) =>
        element("li.pair", { "data-key": activity(some[0]) },
            marked("move", activity(some[0])),
            tag("span", some.length > NAMED_MAX ? count(some.length, "service")
                : some.flatMap(({ name }, i) => [i > 0 && ", ", serviceLink(name)]))));
    const rows = alike.map((open) => element("li.pair", { "data-key": open.name },
        tag("div", serviceLink(open.name), note(operationOrigin(open.operation, now))), tag("div", activity(open))));
    return element("section.operations", { "data-key": title },
        tag("div.heading", tag("h2", unbroken(title)), note(count(alike.length, "service"))),
        tag("div.panel", tag("ul.rows", lines),
            alike.length > NAMED_MAX && fold("each", `Each of the ${alike.length}`, tag("ul.rows", rows))));
}

/** Draws the chart of the first open operation, and folds a second one away. More operations are only counted.
 * @param {Service[]} services @param {number} now */
export function openOperations(services, now) {
    const open = services.flatMap(({ name, operation }) => (operation === null ? [] : [{ name, operation }]));
    if (open.length > CHARTS_MAX) {
        return grouped(open, ({ operation }) => operationTitle(operation)).map((some) => operationsSection(some, now));
    }
    const sections = open.map((one) => operationSection(one, now));
    const others = open.slice(1).map(({ name }) => name);
    return [sections[0], others.length > 0 && fold("moves", `Also under way: ${listed(others)}`, sections.slice(1))];
}
