// The web page (docs/topics/http.md). It reads two documents, and changes nothing. "#/NAME" opens a service.

import { concernCards, concernCommand, LEVEL_TONES } from "./concerns.js";
import { detailSections } from "./details.js";
import { commandLine, element, note, section, tag, unbroken, update } from "./dom.js";
import { openOperations } from "./operation.js";
import { servicesSection } from "./regions.js";
import { runbooksSection } from "./runs.js";
import { latelyLine, nodesSection, serviceTable } from "./services.js";
import { Source } from "./source.js";
import { timelineSection } from "./timeline.js";
import { clock, joined, wholeDuration } from "./words.js";

const OLD_MS = 4000;
const COPIED_MS = 2000;
const LONG_SUMMARY = 260; // characters; of a longer summary, only the first sentences are the headline
const HEADLINE_MAX = 180;

const page = /** @type {HTMLElement} */ (document.getElementById("page"));
const announcement = /** @type {HTMLElement} */ (document.getElementById("announcement"));

/** @type {Source<Group>} */
const groupSource = new Source("page/group", draw);
/** @type {{name: string, source: Source<Details>} | null} */
let opened = null;
let filter = "";
let announced = "";

/** @param {Group} group */
function header(group) {
    const members = group.nodes.filter(({ role }) => role !== "not added");
    const seen = members.filter(({ role }) => role !== "silent").length;
    const leader = group.has_quorum ? `${group.leader} leads` : "no quorum";
    return tag("header",
        element("a.cluster", { href: "#/" }, element("img", { src: "page/icon.svg", alt: "Noctua:" }), group.cluster),
        tag(seen < members.length ? "span.watch" : "span", `${seen} of ${members.length} nodes, ${leader}`),
        tag(group.automation === "on" ? "span" : "span.watch", `automation is ${group.automation}`),
        tag("span.clock", `${clock(group.wall_at)} UTC, from ${group.shown_by}`));
}

/** @param {Group} group */
function oldBanner(group) {
    return element("div.old", { "data-key": "old" },
        tag("b", `This page is ${wholeDuration(groupSource.ageMs)} old. `),
        joined([`${group.shown_by} has sent nothing new since ${clock(group.wall_at)} UTC.`, groupSource.trouble,
            "Open another node's page, or run noctuactl status."], " "));
}

/** An old page repeats only urgent news, because a calm summary may no longer be true. @param {Group} group */
function summaryParts(group) {
    if (groupSource.ageMs > OLD_MS && group.level !== "now") {
        return { statement: `No news from ${group.shown_by}.`, purpose: null, command: null };
    }
    return group.summary_parts;
}

/** Whether a concern shows this command too. A command for many services counts only if it is in the first card,
 * because a later card may be off the screen. @param {Group} group @param {string | null} command */
function isOfferedBelow({ concerns }, command) {
    const [first, second] = concerns;
    return concerns.some((concern) => concernCommand(concern).command === command) ||
        [first, second].every((concern) => concern?.command_for_all === command);
}

/** Draws the group's summary. Its command is left out if a concern below shows the same. @param {Group} group */
function headline(group) {
    const { statement, purpose, command } = summaryParts(group);
    const isBelow = isOfferedBelow(group, command);
    const lacksLeader = group.has_quorum && group.node !== group.leader;
    const cut = statement.length > LONG_SUMMARY ? statement.lastIndexOf(". ", HEADLINE_MAX) + 1 : 0;
    return [
        element("h1", { tabindex: "-1" }, unbroken(cut > 0 ? statement.slice(0, cut) : statement)),
        cut > 0 && tag("p.sequel", unbroken(statement.slice(cut))),
        latelyLine(group),
        group.caches && tag("p.empty", group.caches),
        command && !isBelow && commandLine(purpose ?? "", command),
        lacksLeader && tag("p.empty", `The leader has sent no page, so this is only what ${group.node} knows. ` +
            "Concerns about DNS records, copies and backups may be missing."),
    ];
}

/** @param {Concern[]} concerns @param {Group} group */
function lesserConcerns(concerns, group) {
    const cards = concernCards(concerns, ["soon", "know"], group);
    return cards.length > 0 && section(concerns.some(({ level }) => level === "now") ? "Other concerns" : "Concerns",
        cards);
}

/** @param {Group} group */
function groupView(group) {
    const now = Date.parse(group.wall_at);
    return element("main", { "data-key": "group" },
        headline(group),
        concernCards(group.concerns, ["now"], group),
        openOperations(group.services, now),
        servicesSection(group, { filter, widthPx: page.clientWidth }),
        lesserConcerns(group.concerns, group),
        tag("div.columns",
            tag("div", nodesSection(group), runbooksSection(group.runbooks, group)),
            tag("div", timelineSection(group.events, now))));
}

/** @param {Group} group @param {string} name @param {Source<Details>} source */
function serviceView(group, name, source) {
    const service = group.services.find((one) => one.name === name);
    const concerns = group.concerns.filter((concern) => concern.service === name || concern.service === null);
    const details = source.document;
    const isOld = source.ageMs > OLD_MS && groupSource.ageMs <= OLD_MS;
    return element("main", { "data-key": `service ${name}` },
        tag("nav", element("a", { href: "#/" }, "← All services")),
        tag("div.heading.title",
            element("h1", { tabindex: "-1" }, service ? name : "The group has no service of that name."),
            service && note(joined([`mode ${service.mode}`, service.owner && `owner ${service.owner}`,
                details?.home && `home ${details.home}`]))),
        service && [
            ...concernCards(concerns, ["now"], group),
            serviceTable([service], [service], group, page.clientWidth),
            ...openOperations([service], Date.parse(group.wall_at)),
            lesserConcerns(concerns, group),
            isOld && tag("p.empty", `The details are ${wholeDuration(source.ageMs)} old. ${source.trouble}`),
            ...(details ? detailSections(details, service, group) : [])]);
}

/** A screen reader hears of a new state, and not of each second of a countdown. @param {string} text */
function announce(text) {
    const withoutTimes = text.replace(/\b[\d.]+(ms|s|m|h|d|%)(\d+[smh])?/g, "");
    if (withoutTimes !== announced) {
        announced = withoutTimes;
        announcement.textContent = text;
    }
}

/** @param {Group} group */
function toneOf(group) {
    const isMoving = group.level === "know" && group.concerns.some(({ alarm }) => alarm === "moving");
    const isWell = group.level === null && group.node === group.leader;
    return isMoving ? "move" : isWell ? "well" : LEVEL_TONES[group.level ?? "know"];
}

function draw() {
    const group = groupSource.document;
    const isOld = groupSource.ageMs > OLD_MS;
    if (group === null) {
        update(page, [isOld && tag("main", tag("h1", "The node has sent nothing."), tag("p", groupSource.trouble))]);
        return;
    }
    const sentence = isOld ? `No news from ${group.shown_by}.` : summaryParts(group).statement;
    page.className = isOld ? "is-old" : `is-${toneOf(group)}`;
    document.title = `${sentence} – ${group.cluster ?? "Noctua"}`;
    announce(sentence);
    update(page, [isOld && oldBanner(group), header(group),
        opened ? serviceView(group, opened.name, opened.source) : groupView(group)]);
}

function follow() {
    const [, name] = /^#\/([\w.-]+)$/.exec(location.hash) ?? [];
    opened?.source.close();
    opened = name === undefined ? null : { name, source: new Source(`page/services/${name}`, draw) };
    draw();
}

/** A page without HTTPS, away from localhost, has no clipboard API. @param {HTMLElement} button */
async function copy(button) {
    const code = /** @type {HTMLElement} */ (button.previousElementSibling);
    getSelection()?.selectAllChildren(code);
    const isCopied = await navigator.clipboard?.writeText(code.textContent ?? "").then(() => true, () => false) ||
        document.execCommand("copy");
    announcement.textContent = isCopied ? "Copied." : "The command is selected: copy it with the keyboard.";
    announcement.className = "toast";
    setTimeout(() => (announcement.className = "unseen"), COPIED_MS);
}

page.addEventListener("click", ({ target }) => {
    if (target instanceof HTMLElement && "copy" in target.dataset) {
        void copy(target);
    }
});
page.addEventListener("input", ({ target }) => {
    filter = /** @type {HTMLInputElement} */ (target).value;
    draw();
});
addEventListener("hashchange", () => {
    follow();
    page.querySelector("h1")?.focus({ preventScroll: true });
    scrollTo(0, 0);
});
addEventListener("resize", draw);
setInterval(() => groupSource.ageMs > OLD_MS && draw(), 1000); // shows the page's age while a request hangs
follow();
