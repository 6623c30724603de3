// Numbers, times and the product's terms as people say them.

const SECOND = 1000;
const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const NAMED_MAX = 4;

/** "0.4 s", "44 s", "3 min", "5 h", with a space that doesn't break. @param {number} ms */
export function duration(ms) {
    const [amount, unit] =
        ms < 10 * SECOND ? [Math.round(Math.max(ms, 0) / 100) / 10, "s"]
        : ms < 2 * MINUTE ? [Math.floor(ms / SECOND), "s"]
        : ms < 2 * HOUR ? [Math.floor(ms / MINUTE), "min"]
        : ms < 2 * DAY ? [Math.floor(ms / HOUR), "h"]
        : [Math.floor(ms / DAY), "days"];
    return `${amount}\u00a0${unit}`;
}

/** The duration of something that has ended, at least 0.1 s. @param {number} ms */
export function took(ms) {
    return duration(Math.max(ms, 100));
}

/** A duration in whole seconds, for one that still grows: its tenths would flicker. @param {number} ms */
export function wholeDuration(ms) {
    return duration(Math.floor(ms / SECOND) * SECOND);
}

/** @param {string} at @param {number} now */
export function ago(at, now) {
    return `${wholeDuration(now - Date.parse(at))} ago`;
}

/** "03:07:41", in UTC as in noctuactl and the logs. @param {string} at */
export function clock(at) {
    return at.slice(11, 19);
}

/** The clock's time today, "8 Dec 03:07" on another day. @param {string | null} at @param {number} now */
export function moment(at, now) {
    if (at === null) {
        return "";
    }
    if (Math.floor(Date.parse(at) / DAY) === Math.floor(now / DAY)) {
        return clock(at);
    }
    const day = new Date(at).toLocaleDateString("en-GB", { day: "numeric", month: "short", timeZone: "UTC" });
    return `${day} ${at.slice(11, 16)}`;
}

/** @param {number} number @param {string} one @param {string} many */
export function count(number, one, many = `${one}s`) {
    return `${number}\u00a0${number === 1 ? one : many}`;
}

/** Joins the parts that exist. @param {(string | false | null | undefined)[]} parts */
export function joined(parts, separator = ", ") {
    return parts.filter(Boolean).join(separator);
}

/** "a, b and c", or "a, b, c, d and 12 more". @param {string[]} names */
export function listed(names) {
    const parts = names.length > NAMED_MAX + 1 ? [...names.slice(0, NAMED_MAX), `${names.length - NAMED_MAX} more`]
        : names;
    return joined([parts.slice(0, -1).join(", "), parts.at(-1)], " and ");
}

/**
 * Puts the items with the same key together, in the order of their first appearance.
 * @template T @param {T[]} items @param {(item: T) => unknown} keyOf
 */
export function grouped(items, keyOf) {
    /** @type {Map<unknown, [T, ...T[]]>} */
    const groups = new Map();
    for (const item of items) {
        const key = keyOf(item);
        const others = groups.get(key);
        groups.set(key, others ? [...others, item] : [item]);
    }
    return [...groups.values()];
}

/** "api: status 503 for 19 s" @param {FailingCheck} failing */
export function checkWords(failing) {
    const result = joined([failing.code.replaceAll("_", " "), failing.http_status?.toString()], " ");
    return `${failing.check}: ${result}${failing.failing_ms > 0 ? ` for ${wholeDuration(failing.failing_ms)}` : ""}`;
}

/** @param {string | null} kind of an operation */
export function isMove(kind) {
    return kind === "failover" || kind === "switchover";
}

/** Says how a move ended. Prefers its `ending`, such as "undone", which says more than a result such as "half-moved".
 * @param {{result: string | null, ending: string | null}} move */
export function resultWords({ result, ending }) {
    const words = { "ended": "ended by Noctua", "gave-way": "gave way to the next operation" };
    return Object.entries(words).find(([word]) => word === ending)?.[1] ?? ending ?? result;
}
