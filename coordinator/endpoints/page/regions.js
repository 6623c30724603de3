// The list of services. A few services share one table. Many are counted by region, and each region's table is folded.

import { concernTitle, LEVEL_TONES } from "./concerns.js";
import { element, fold, marked, note, tag } from "./dom.js";
import { activeWord, concernsOf, serviceTable } from "./services.js";
import { count, grouped, joined, listed } from "./words.js";

/** @typedef {import("./dom.js").Tone} Tone */
/** @typedef {{filter: string, widthPx: number}} Choices what the reader has chosen */

const TABLE_MAX = 8; // with more services, the page offers a filter and shows regions
const NAMED_MAX = 2; // a region's line names the services of a state that has at most so many

/** The most urgent first. @type {Tone[]} */
const TONES = ["bad", "move", "watch", "idle", "well"];

/** Sums a service up in a few words: its urgent concern, or else how it serves, and a lesser concern.
 * @param {Service} service @param {Group} group @returns {[Tone, string]} */
function stateOf(service, group) {
    const concerns = concernsOf(service, group);
    const urgent = concerns.find(({ level }) => level === "now");
    const concern = urgent ?? concerns.find(({ level }) => level === "soon") ?? concerns[0];
    const place = service.places.find(({ region }) => region === service.active);
    if (!urgent && service.state === "moving") {
        return ["move", "moving"];
    }
    /** @type {[Tone, string]} */
    const [tone, serves] = place ? activeWord(service, place, group) : ["idle", "not adopted"];
    if (!concern) {
        return [tone, serves];
    }
    const word = concernTitle(concern).replace(/^.(?![A-Z])/, (letter) => letter.toLowerCase());
    return [LEVEL_TONES[concern.level], urgent ? word : `${serves}, ${word}`];
}

/** Groups services by their state. Urgent states come first, and among equally urgent ones the rarest.
 * @param {Service[]} services @param {Group} group */
function byState(services, group) {
    return grouped(services, (service) => stateOf(service, group).join())
        .map((members) => ({ members, state: stateOf(members[0], group) }))
        .sort((a, b) => TONES.indexOf(a.state[0]) - TONES.indexOf(b.state[0]) || a.members.length - b.members.length);
}

/** @param {Service[]} services @param {Group} group @param {number} widthPx */
function sortedTable(services, group, widthPx) {
    const needsLook = (/** @type {Service} */ service) =>
        service.operation !== null || concernsOf(service, group).length > 0;
    const sorted = [...byState(services.filter(needsLook), group).flatMap(({ members }) => members),
        ...services.filter((service) => !needsLook(service))];
    return serviceTable(sorted, services, group, widthPx);
}

/** Each service has its own checks, so a region may be down for some services only.
 * @param {string | null} region @param {Group} group @returns {[Tone, string]} */
function regionState(region, group) {
    const places = group.services.flatMap((service) => service.places.filter((place) => place.region === region));
    const down = places.filter((place) => place.verdict === "down" || place.looks_down);
    if (down.length > 0) {
        const word = down.some(({ verdict }) => verdict === "down") ? "down" : "looks down";
        return ["bad", down.length === places.length ? word : `${word} for ${down.length} of ${places.length}`];
    }
    if (places.length > 0 && places.every(({ maintenance }) => maintenance)) {
        return ["watch", "maintenance"];
    }
    return group.has_quorum && places.some(({ verdict }) => verdict === "up") ? ["well", "up"] : ["idle", ""];
}

/** A region keeps its fold even when its last service has left, so the reader doesn't lose the place.
 * @param {string | null} region null: the services that are active nowhere @param {Group} group
 * @param {number} widthPx */
function regionFold(region, group, widthPx) {
    const services = group.services.filter(({ active }) => active === region);
    const [tone, word] = regionState(region, group);
    const states = byState(services, group).map(({ members, state }) => marked(state[0],
        `${state[1]}: ${members.length > NAMED_MAX ? members.length : listed(members.map(({ name }) => name))}`));
    return fold(region ?? "", tag("span.tally",
        tag("span", marked(tone, tag("b", region ?? "No region")),
            note(joined([word, services.length > 0 ? count(services.length, "service") : "no active service"]))),
        tag("span.states", states)),
    services.length > 0 ? sortedTable(services, group, widthPx) : tag("p.foot", "No service is active here."));
}

/** @param {Group} group @param {number} widthPx */
function regionFolds(group, widthPx) {
    const isUsed = (/** @type {string | null} */ region) => group.services.some(({ active, places }) =>
        active === region || places.some((place) => place.region === region));
    return tag("div.panel.regions",
        [...group.regions, null].filter(isUsed).map((region) => regionFold(region, group, widthPx)));
}

/** @param {Service} service @param {string} filter @param {Group} group */
function matches(service, filter, group) {
    const words = concernsOf(service, group).map(({ word }) => word);
    const text = joined([service.name, service.owner, service.active, service.mode, ...words], " ").toLowerCase();
    return filter.toLowerCase().split(" ").every((word) => text.includes(word));
}

/** While the reader filters, the regions are only hidden, so that their folds stay as they are.
 * @param {Group} group @param {Choices} choices */
function manyServices(group, { filter, widthPx }) {
    const isFiltered = filter.trim() !== "";
    const found = group.services.filter((service) => matches(service, filter, group));
    const regions = regionFolds(group, widthPx);
    regions.toggleAttribute("hidden", isFiltered);
    return [
        tag("div.heading", tag("h2", "Services by region"),
            element("small", { role: "status" }, `${isFiltered ? `${found.length} of ` : ""}${group.services.length}`),
            element("input", { "id": "filter", "type": "search", "value": filter, "autocomplete": "off",
                "aria-label": "Filter the services", "placeholder": "Filter by name, owner, region" })),
        regions,
        isFiltered && element("div", { "data-key": "found" },
            found.length > 0 ? sortedTable(found, group, widthPx) : tag("p.empty", "No service matches.")),
    ];
}

/** @param {Group} group @param {Choices} choices */
export function servicesSection(group, choices) {
    const total = group.services.length;
    return total > 0 && element("section", { "data-key": "services" }, total > TABLE_MAX ? manyServices(group, choices)
        : [tag("div.heading", tag("h2", "Services")), sortedTable(group.services, group, choices.widthPx)]);
}
