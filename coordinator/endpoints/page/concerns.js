// Draws the concerns: things that a person should know, each with a command to type. A new kind of concern needs no
// change here, because it is drawn from its word, level, text and command.

import { commandLine, element, fold, marked, serviceLink, tag, unbroken } from "./dom.js";
import { count, grouped, joined, listed } from "./words.js";

const WHOLE_MAX = 2; // a card with at most so many concerns shows them all
const EXAMPLES_MAX = 3; // a larger card shows so many concerns that differ, and folds the rest

/** @type {Record<Level, import("./dom.js").Tone>} */
export const LEVEL_TONES = { now: "bad", soon: "watch", know: "idle" };

/** "NO QUORUM" and "vetoed" become "No quorum" and "Vetoed". @param {Concern} concern */
export function concernTitle(concern) {
    const word = concern.title.toLowerCase().replace(/\bdns\b/, "DNS");
    return word.charAt(0).toUpperCase() + word.slice(1);
}

/** Prefers the command in the concern's sentence, because that one acts (a veto, for example). The key `command`
 * may only show more details. @param {Concern} concern */
export function concernCommand(concern) {
    const parts = concern.sentence_parts;
    return parts.command ? parts : { purpose: null, command: concern.command };
}

/** The bar has no number, because the concern's text has the countdown. @param {Service} service */
function countdown(service) {
    if (service.state !== "confirming" || service.confirming_ms === null || service.confirm_ms === 0) {
        return null;
    }
    const passedMs = Math.min(service.confirming_ms, service.confirm_ms);
    return tag("div.countdown",
        element("span.bar", { "aria-hidden": "true" },
            element("i", { style: `width: ${(100 * passedMs) / service.confirm_ms}%` })),
        tag("small", "confirming the outage"));
}

/** @param {Concern} concern @param {Group} group @param {number} others how many alike concerns it stands for */
function concernRow(concern, group, others = 0) {
    const service = group.services.find(({ name }) => name === concern.service);
    const { purpose, command } = concernCommand(concern);
    const label = purpose && !concern.text?.includes(purpose) ? purpose : ""; // some texts have the purpose
    const isForOne = others > 0 && command?.split(" ").includes(concern.service ?? "");
    const hasOneForAll = others > 0 && concern.command_for_all; // the card shows it
    const who = concern.service !== null && [serviceLink(concern.service), others > 0 && ` and ${others} more`, ": "];
    return element("li", { "data-key": concern.service ?? "" },
        tag("p", who, unbroken(concern.text ?? "")),
        concern.alarm === "suspect" && service && countdown(service),
        command && !hasOneForAll && commandLine(isForOne ? `Only for ${concern.service}` : label, command));
}

/** One row for each set of alike concerns. The smallest sets come first, because they are the exceptions.
 * @param {Concern[]} concerns @param {Group} group */
function exampleRows(concerns, group) {
    return grouped(concerns, (concern) => concern.alike ?? concern)
        .sort((a, b) => a.length - b.length)
        .slice(0, EXAMPLES_MAX)
        .map((alike) => concernRow(group.concerns[alike[0].alike ?? -1] ?? alike[0], group, alike.length - 1));
}

/** Returns the command that answers a whole card, or null. @param {Concern[]} concerns */
function commandForAll(concerns) {
    const answered = concerns.filter((concern) => concern.command_for_all);
    const [first, second] = answered;
    if (!first?.command_for_all || !second) {
        return null;
    }
    const all = answered.length === concerns.length ? "all " : "";
    return {
        purpose: first.alarm === "suspect" ? "To stop every move" : `To approve ${all}${answered.length}`,
        command: first.command_for_all,
    };
}

/** @param {[Concern, ...Concern[]]} concerns of one word, level and region @param {Group} group */
function concernCard(concerns, group) {
    const [first] = concerns;
    const rows = concerns.map((concern) => concernRow(concern, group));
    const isLarge = concerns.length > WHOLE_MAX;
    const names = concerns.map((concern) => concern.service ?? "the group");
    const tone = LEVEL_TONES[first.level];
    const forAll = commandForAll(concerns);
    return element(`section.card.${tone}`, { "data-key": cardKey(first) },
        tag("div.title", tag("h2", marked(tone, concernTitle(first))),
            isLarge && first.region && tag("small", unbroken(`${count(names.length, "service")} of ${first.region}`))),
        tag("ul", isLarge ? exampleRows(concerns, group) : rows),
        forAll && commandLine(forAll.purpose, forAll.command),
        isLarge && fold("more", `Each of the ${names.length}: ${listed(names)}`, tag("ul", rows)));
}

/** @param {Concern} concern */
function cardKey({ word, level, region }) {
    return joined([word, level, region], " ");
}

/**
 * One card for each kind of concern at these levels, and for each region's outage. A move has a chart instead.
 * @param {Concern[]} concerns @param {Level[]} levels @param {Group} group
 */
export function concernCards(concerns, levels, group) {
    return levels.flatMap((level) => {
        const ofLevel = concerns.filter((concern) => concern.level === level && concern.alarm !== "moving");
        return grouped(ofLevel, cardKey).map((ofCard) => concernCard(ofCard, group));
    });
}
