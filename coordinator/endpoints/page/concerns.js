// Draws the concerns: things that a person should know, each with a command to type. A new kind of concern needs no
// change here, because it is drawn from its word, level, text and command.

import { commandLine, element, fold, marked, serviceLink, tag, unbroken } from "./dom.js";
import { listed, wholeDuration } from "./words.js";

const SHOWN_MAX = 2; // concerns of one kind; the others are folded

/** @type {Record<Level, import("./dom.js").Tone>} */
export const LEVEL_TONES = { now: "bad", soon: "watch", know: "idle" };

/** "NO QUORUM" and "vetoed" become "No quorum" and "Vetoed". @param {Concern} concern */
export function concernTitle(concern) {
    const word = concern.word.toLowerCase().replace(/\bdns\b/, "DNS");
    return word.charAt(0).toUpperCase() + word.slice(1);
}

/** Prefers the command in the concern's sentence, because that one acts (a veto, for example). The key `command`
 * may only show more details. @param {Concern} concern */
export function concernCommand(concern) {
    const parts = concern.sentence_parts;
    return parts?.command ? parts : { purpose: null, command: concern.command };
}

/** @param {Service} service */
function countdown(service) {
    if (service.state !== "confirming" || service.confirming_ms === null || service.confirm_ms === 0) {
        return null;
    }
    const passedMs = Math.min(service.confirming_ms, service.confirm_ms);
    const words = `confirmed for ${wholeDuration(passedMs)} of ${wholeDuration(service.confirm_ms)}`;
    return tag("div.countdown",
        element("span.bar", { "aria-hidden": "true" },
            element("i", { style: `width: ${(100 * passedMs) / service.confirm_ms}%` })),
        tag("small", words));
}

/** @param {Concern} concern @param {Group} group */
function concernRow(concern, group) {
    const service = group.services.find(({ name }) => name === concern.service);
    const { purpose, command } = concernCommand(concern);
    return element("li", { "data-key": concern.service ?? "" },
        tag("p", concern.service !== null && [serviceLink(concern.service), ": "], unbroken(concern.text ?? "")),
        concern.alarm === "suspect" && service && countdown(service),
        command && commandLine(purpose ?? "", command));
}

/** @param {Concern[]} concerns of one word and level @param {Concern} first @param {Group} group */
function concernCard(concerns, first, group) {
    const rows = concerns.map((concern) => concernRow(concern, group));
    const shown = concerns.length > SHOWN_MAX ? 1 : SHOWN_MAX;
    const names = concerns.slice(shown).map((concern) => concern.service ?? "the group");
    const tone = LEVEL_TONES[first.level];
    return element(`section.card.${tone}`, { "data-key": `${first.word} ${first.level}` },
        tag("h2", marked(tone, concernTitle(first))),
        tag("ul", rows.slice(0, shown)),
        names.length > 0 && fold("more", `Also ${listed(names)}`, tag("ul", rows.slice(shown))),
        first.alarm === "suspect" && concerns.length > 1 && commandLine("To stop every move", group.veto_all));
}

/**
 * One card for each kind of concern at these levels. A move has a chart instead.
 * @param {Concern[]} concerns @param {Level[]} levels @param {Group} group
 */
export function concernCards(concerns, levels, group) {
    return levels.flatMap((level) => {
        const ofLevel = concerns.filter((concern) => concern.level === level && concern.alarm !== "moving");
        return ofLevel
            .filter((concern) => concern === ofLevel.find(({ word }) => word === concern.word))
            .map((first) => concernCard(ofLevel.filter(({ word }) => word === first.word), first, group));
    });
}
