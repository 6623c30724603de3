// The table of services and regions, and the group's nodes.

import { concernTitle, LEVEL_TONES } from "./concerns.js";
import { element, marked, note, section, serviceLink, tag, unbroken } from "./dom.js";
import { ago, checkWords, count, duration, HOUR, isMove, joined, listed, wholeDuration } from "./words.js";

/** @typedef {import("./dom.js").Tone} Tone */

const COLUMN_PX = 150;
const BESIDE_COLUMNS_PX = 400;

/** @param {Service} service @param {Place} place */
function errorPercent(service, place) {
    return service.errors.find(({ region }) => region === place.region)?.percent ?? 0;
}

/** @param {Service} service @param {Place} place @param {Group} group @returns {[Tone, string]} */
export function activeWord(service, place, group) {
    if (place.verdict === "down" || place.looks_down) {
        return ["bad", place.verdict === "down" ? "active, down" : "active, looks down"];
    }
    if ((service.operation?.course?.users_in ?? place.region) !== place.region) {
        return ["move", "active, users to come"];
    }
    if (service.operation?.course?.held || service.operation?.turn === "undo") {
        return ["watch", "has the users"];
    }
    if (service.state === "errors" || place.verdict === "degraded") {
        return ["watch", service.state === "errors" ? "serves with errors" : "serves, degraded"];
    }
    if (!group.has_quorum) {
        return ["watch", "active, as last known"];
    }
    return place.verdict === "up" ? ["well", "serves"] : ["watch", "active, no verdict"];
}

/** @param {Service} service @param {Place} place @param {Group} group @returns {[Tone, string]} */
function standbyWord(service, place, group) {
    const isNext = service.target === place.region && group.has_quorum;
    const wouldMove = ["move", "ask", "wait"].includes(service.next.action ?? "");
    if (place.verdict === "down" || place.looks_down) {
        return ["bad", place.verdict === "down" ? "standby, down" : "standby, looks down"];
    }
    if (service.operation?.course?.users_in === place.region) {
        return ["watch", "still has the users"];
    }
    if (service.operation?.to === place.region && isMove(service.operation.kind)) {
        return ["move", "takes over"];
    }
    if (place.maintenance) {
        return ["watch", "maintenance"];
    }
    if (service.active === null || place.verdict === "degraded") {
        return [place.verdict === "degraded" ? "watch" : "idle", place.verdict];
    }
    if (isNext && service.next.faults) {
        return ["watch", "not ready"];
    }
    if (isNext && wouldMove) {
        return ["confirming", "blocked"].includes(service.state) ? ["move", "is next"] : ["idle", "ready"];
    }
    return ["idle", "standby"];
}

/** Draws one region of one service: a word such as "serves" or "standby", and below it the facts that matter now.
 * @param {Service} service @param {Place} place @param {Group} group */
function placeContent(service, place, group) {
    const isActive = service.active === place.region;
    const [tone, word] = (isActive ? activeWord : standbyWord)(service, place, group);
    const percent = errorPercent(service, place);
    const facts = tone === "bad" ? [isActive && place.worst && checkWords(place.worst)] : [
        percent > 0 && `${percent}\u00a0% of probes fail`,
        place.verdict === "degraded" && place.worst && checkWords(place.worst),
        place.copies !== null && count(place.copies, "copy", "copies"),
        place.takes_writes ? "takes writes" : place.lag_ms !== null && `${duration(place.lag_ms)} behind`,
    ];
    return tag(isActive ? "div" : "div.standby", marked(tone, word), note(joined(facts)));
}

/** Whether the service's active region looks down, or the service is moving. @param {Service} service */
export function isInTrouble(service) {
    return service.places.some((place) => place.region === service.active && place.looks_down) ||
        ["confirming", "blocked", "suspect", "looks-down", "moving"].includes(service.state);
}

/** Says when the last user is served, as in "in about 53 s + scale-up". Returns "" if that isn't known.
 * @param {Service} service */
function servedWords({ served }) {
    const onTop = served?.on_top.map((part) => (part === "copies" ? "scale-up" : part)) ?? [];
    return served ? [`in about ${served.in_ms / 1000}\u00a0s`, ...onTop].join(" + ") : "";
}

/** @param {Service} service @param {number} now */
function nextWords(service, now) {
    const { operation } = service;
    const served = servedWords(service);
    if (operation !== null) {
        const since = operation.began_at === null ? "" : ` for ${wholeDuration(now - Date.parse(operation.began_at))}`;
        const moving = operation.turn === "undo" ? "moving back" : "moving";
        return (isMove(operation.kind) ? moving : `${operation.kind} runs`) + since +
            (operation.course?.held ? ", but held" : "") +
            (served && service.state === "moving" ? `, users served ${served}` : "");
    }
    const { action, obstacle, obstacle_text: obstacleText, in_ms: inMs, faults } = service.next;
    const isDown = isInTrouble(service);
    if (faults && !isDown) {
        return `a failover would not work (failing: ${faults})`;
    }
    if (inMs !== null) {
        const [does, wouldDo] =
            action === "move" ? ["moves", "would move"] : ["asks for approval", "would ask for approval"];
        const begins =
            `${isDown ? does : wouldDo} in ${service.state === "confirming" ? "" : "about "}${duration(inMs)}`;
        if (served === "") {
            return faults ? `${begins}, but that may fail (not ready: ${faults})` : begins;
        }
        return isDown ? `users served ${served}; ${begins}` : `would serve users ${served}`;
    }
    return obstacle === null ? service.if_active_died ?? ""
        : `${isDown ? "stays" : "would stay"}: ${obstacleText ?? obstacle}`;
}

/** When the service moved, if that was in the last 12 hours. @param {Service} service @param {number} now */
function movedAt({ move, ended_at: at }, now) {
    const hasMoved = move !== null && at !== null && isMove(move.kind) && move.result === "done" &&
        move.turn !== "undo";
    return hasMoved && now - Date.parse(at) < 12 * HOUR ? at : null;
}

/** Lists the recent moves, because a person who is woken up needs to know what has happened. The summary tells of
 * failovers itself, unless something more pressing takes their place. A service in new trouble is left out,
 * because its last move would seem to contradict the summary. @param {Group} group */
export function latelyLine(group) {
    const now = Date.parse(group.wall_at);
    const isPressed = group.concerns.some(({ level, alarm }) => level === "now" || alarm === "moving");
    const moved = group.services.filter((service) =>
        movedAt(service, now) !== null && !isInTrouble(service) && (isPressed || service.move?.kind !== "failover"));
    const sentences = [...new Set(moved.map(({ active }) => active))].map((region) => {
        const there = moved.filter(({ active }) => active === region);
        const lastAt = there.map((service) => service.ended_at ?? "").sort().at(-1) ?? "";
        const when = `${there.length > 1 ? "the last one " : ""}${ago(lastAt, now)}`;
        return `${listed(there.map(({ name }) => name))} moved to ${region}, ${when}.`;
    });
    return moved.length > 0 && tag("p.lately", unbroken(sentences.join(" ")));
}

/** @param {Service} service @param {number} now @param {boolean} isUnderIf the column's title says the condition */
function nextContent(service, now, isUnderIf) {
    const at = movedAt(service, now);
    return [
        !isUnderIf && !isInTrouble(service) && note("if its region fails:"),
        tag(isInTrouble(service) ? "b" : "span", nextWords(service, now)),
        note(joined([at && `moved ${ago(at, now)}`, service.rto_ms !== null && `goal ${duration(service.rto_ms)}`])),
    ];
}

/** @param {Service} service @param {Group} group */
export function concernsOf(service, group) {
    return group.concerns.filter((concern) => concern.service === service.name);
}

/** @param {Service} service @param {Group} group */
function nameContent(service, group) {
    const concerns = concernsOf(service, group).filter(({ alarm }) => alarm !== "moving");
    const titles = new Map(concerns.map((concern) => [concernTitle(concern), LEVEL_TONES[concern.level]]));
    return [serviceLink(service.name), ...[...titles].map(([title, tone]) => tag(`small.${tone}`, title))];
}

/** @param {Service[]} services @param {string[]} regions @param {Group} group */
function asTable(services, regions, group) {
    const now = Date.parse(group.wall_at);
    const column = (/** @type {string} */ title) => element("th", { scope: "col" }, title);
    const cell = (/** @type {Service} */ service, /** @type {string} */ region) => {
        const place = service.places.find((one) => one.region === region);
        return tag("td", place ? placeContent(service, place, group) : tag("span.unseen", "does not run here"));
    };
    const isCalm = !services.some(isInTrouble);
    return tag("table.services",
        tag("thead", tag("tr", ["Service", ...regions, isCalm ? "If its region fails" : "What happens"].map(column))),
        tag("tbody", services.map((service) => element("tr", { "data-key": service.name },
            element("th", { scope: "row" }, nameContent(service, group)),
            regions.map((region) => cell(service, region)),
            tag("td", nextContent(service, now, isCalm))))));
}

/** Where the columns don't fit, each service lists its own regions. @param {Service[]} services @param {Group} group */
function asList(services, group) {
    const now = Date.parse(group.wall_at);
    return tag("ul.services", services.map((service) => element("li", { "data-key": service.name },
        tag("div.name", nameContent(service, group)),
        tag("ul.places", service.places.map((place) =>
            tag("li", tag("span.region", place.region), placeContent(service, place, group)))),
        tag("div.next", nextContent(service, now, false)))));
}

/** @param {Service[]} services @param {Service[]} all whose regions make the columns
 * @param {Group} group @param {number} widthPx */
export function serviceTable(services, all, group, widthPx) {
    const regions = group.regions.filter((name) => all.some(({ places }) => places.some((p) => p.region === name)));
    const fits = BESIDE_COLUMNS_PX + regions.length * COLUMN_PX <= widthPx;
    return tag("div.panel", fits ? asTable(services, regions, group) : asList(services, group));
}

/** @param {GroupNode} node */
function nodeRow(node) {
    const isSilent = node.role === "silent";
    const role = isSilent && node.behind_ms ? `silent for ${wholeDuration(node.behind_ms)}` : node.role;
    const tone = isSilent ? "bad" : ["leader", "follower"].includes(node.role) ? "well" : "watch";
    return element("li", { "data-key": node.name }, marked(tone, node.name), note(node.region), note(role));
}

/** @param {Group} group */
export function nodesSection(group) {
    return section("Nodes",
        tag("div.panel", tag("ul.nodes", group.nodes.map(nodeRow)), group.outlook && tag("p.foot", group.outlook)));
}
