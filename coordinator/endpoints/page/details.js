// The view of one service: the nodes' opinions, its gates, replica set, capacity, runs and history.

import { commandLine, element, fold, marked, note, rowList, section, tag, unbroken } from "./dom.js";
import { operationChart, operationOrigin, operationTitle } from "./operation.js";
import { runbooksSection, runsSection } from "./runs.js";
import { isInTrouble } from "./services.js";
import { timelineSection } from "./timeline.js";
import { checkWords, count, duration, isMove, joined, moment, resultWords, took } from "./words.js";

/** @typedef {import("./dom.js").Tone} Tone */

/** @type {Record<string, Tone>} */
const OPINION_TONES = { down: "bad", degraded: "watch", up: "well", unknown: "idle", silent: "idle" };
/** @type {Record<string, string>} */
const OPINION_WORDS = { unknown: "no opinion" };
/** @type {Record<string, Tone>} */
const USERS_TONES = { "served": "well", "not-served": "bad" };
/** @type {Record<string, Tone>} */
const GATE_TONES = { FAIL: "bad", skipped: "watch", pass: "well" };

/** Nodes are grouped by their opinion, so that nine of them need no nine columns.
 * @param {Votes} region @param {Details} details */
function regionRow(region, details) {
    const opinions = [...new Set([...Object.keys(OPINION_TONES), ...region.opinions])].map((opinion) => {
        const names = details.nodes.filter((_, i) => region.opinions[i] === opinion).map(({ name }) => name);
        return names.length > 0 && tag("span.line", `${OPINION_WORDS[opinion] ?? opinion}: ${names.join(", ")}`);
    });
    const { down, need } = region.votes;
    return tag("li.pair",
        tag("div", marked(OPINION_TONES[region.verdict] ?? "idle", `${region.name} is ${region.verdict}`),
            note(down > 0 && `${count(down, "vote")} for down, ${need} needed`),
            note(region.worst && checkWords(region.worst))),
        tag("div", opinions));
}

/** @param {Details} details */
function opinionsSection(details) {
    return section("Who sees what", rowList([
        ...(details.users ? [tag("li", marked(USERS_TONES[details.users.result] ?? "idle", details.users.text))] : []),
        ...details.regions.map((region) => regionRow(region, details)),
        ...details.explain.unmade_checks.map((text) => tag("li", marked("watch", text)))]));
}

/** @param {Gate} gate */
function gateRow(gate) {
    const isOpen = gate.result === "pass";
    return element("li.pair", { "data-key": gate.gate },
        tag("div", marked(GATE_TONES[gate.result] ?? "idle", gate.gate),
            note(!isOpen && `opens when ${gate.doc.replaceAll("`", "")}`)),
        tag("div", gate.result === "skipped" ? `skipped: ${gate.value}` : gate.value, note(`limit: ${gate.limit}`)));
}

/** The closed gates come first. @param {Explanation} explain @param {Service} service */
function gatesSection({ gates, to, loss }, service) {
    // While the region is well, these gates are closed, and that is no fault.
    const isIdle = (/** @type {Gate} */ { gate }) =>
        !isInTrouble(service) && ["verdict", "confirmed", "mode"].includes(gate);
    const closed = gates.filter(({ result }) => result === "FAIL" || result === "skipped");
    const open = gates.filter(({ result }) => result === "pass");
    const closedRow = (/** @type {Gate} */ gate) => isIdle(gate) ? gateRow({ ...gate, result: "idle" }) : gateRow(gate);
    return element("section", { "data-key": "gates" },
        tag("h2", to === null ? "Gates" : `Gates of a move to ${to}`),
        tag("div.panel",
            tag("ul.rows", closed.sort((a, b) => Number(isIdle(a)) - Number(isIdle(b))).map(closedRow)),
            fold("open", `${count(open.length, "gate is", "gates are")} open`, tag("ul.rows", open.map(gateRow))),
            loss && tag("p.foot", `Writes that the move may lose: ${loss.text}`)));
}

/** @param {Member} member */
function memberRow(member) {
    const isWell = member.trouble === null && ["PRIMARY", "SECONDARY", "ARBITER"].includes(member.state);
    const lag = member.writable ? "takes writes" : member.lag_ms !== null && `${duration(member.lag_ms)} behind`;
    return tag("li.pair",
        tag("div", marked(isWell ? member.writable ? "well" : "idle" : "bad", member.host),
            note(joined([member.region, !member.votes && "no vote"]))),
        tag("div", member.state.toLowerCase(), note(member.trouble?.replaceAll("_", " ") ?? lag)));
}

/** @param {ReplicaSet} set */
function replicaSetSection(set) {
    return section(`Replica set ${set.name ?? ""}`, tag("div.panel",
        tag("ul.rows", set.members.map(memberRow)),
        tag("p.foot", joined([`${set.voters_answering} of ${count(set.voters, "voter")} answer.`,
            set.left_out.length > 0 && `Left out of the set: ${set.left_out.join(", ")}.`], " "))));
}

/** @param {Database} database */
function databaseRow({ name, region, role, active, lag_ms: lag }) {
    const isWell = role === (active ? "primary" : "standby") && lag !== null;
    return tag("li.pair",
        tag("div", marked(isWell ? active ? "well" : "idle" : "bad", name), note(region)),
        tag("div", role, note(role !== "primary" && (lag === null ? "lag not known" : `${duration(lag)} behind`))));
}

/** @param {Capacity} capacity */
function capacityRow(capacity) {
    return tag("li",
        tag("div", tag("b", capacity.name), ` (${capacity.kind}): a move wants ${capacity.wanted}`),
        tag("div", capacity.regions.flatMap(({ region, ready, asked, trouble }) => [
            tag("span.line", `${region}: ${ready === null ? "not known" : `${ready} of ${asked} ready`}`),
            note(trouble)])));
}

/** @param {Move} move @param {number} now */
function moveRow(move, now) {
    const what = move.from === move.to || move.from === null ? `in ${move.to}` : `from ${move.from} to ${move.to}`;
    const span = move.took_ms !== null && `${move.ending ? "after" : "in"} ${took(move.took_ms)}`;
    const result = joined([resultWords(move), span], " ");
    return tag("li.event", element("time", { datetime: move.at ?? "" }, moment(move.at, now)),
        tag("div", unbroken(`${move.kind} ${what}: ${result}`),
            note(joined([move.by === "auto" ? "automatic" : `by ${move.by}`, move.reason && `“${move.reason}”`,
                move.lost !== null && `acknowledged writes lost: ${move.lost}`]))));
}

/** @param {Explanation} explanation */
function choicesSection({ choices, choice_parts: parts }) {
    const rows = choices.map((line, i) => {
        const choice = parts[i];
        return tag("li", choice?.command ? commandLine(choice.words ?? "", choice.command) : line);
    });
    return rows.length > 0 && section("Your choices", rowList(rows));
}

/** Draws the last operation if it has ended. An open one is drawn at the top of the page instead.
 * @param {Operation | null} operation @param {number} now */
function lastMoveSection(operation, now) {
    return operation !== null && !operation.open && (isMove(operation.kind) || operation.result !== "done") &&
        element("section.operation", { "data-key": "last move" },
            tag("div.heading", tag("h2", unbroken(operationTitle(operation))), note(operationOrigin(operation, now))),
            operationChart(operation, now));
}

/** @param {Details} details @param {Service} service @param {Group} group */
export function detailSections(details, service, group) {
    const now = Date.parse(details.wall_at);
    const { databases } = details;
    const movesWell = service.operation !== null &&
        !group.concerns.some((concern) => concern.service === service.name && concern.level === "now");
    return [
        !movesWell && choicesSection(details.explain),
        lastMoveSection(details.operation, now),
        element("div.columns", { "data-key": "details" },
            tag("div",
                opinionsSection(details),
                gatesSection(details.explain, service),
                details.mongo && replicaSetSection(details.mongo),
                databases.length > 0 && section("Databases", rowList(databases.map(databaseRow))),
                details.capacity.length > 0 && section("Capacity", rowList(details.capacity.map(capacityRow)))),
            tag("div",
                runsSection(details.runs, now),
                runbooksSection(group.runbooks.filter((runbook) => runbook.service === service.name), group),
                details.moves.length > 0 && section("History", rowList(details.moves.map((m) => moveRow(m, now)), 4)),
                timelineSection(details.events, now))),
    ];
}
