// Builds elements, and updates the page to match them. Text always becomes a text node, so it can't inject markup.

/** @typedef {Node | string | false | null | undefined} Part */
/** @typedef {Part | Part[]} Content */

/**
 * @param {string} name a tag with its classes: "p.note.soft"
 * @param {Record<string, string>} attributes `data-key` tells `update` which element is which
 * @param {Content[]} content
 */
export function element(name, attributes, ...content) {
    const [tagName = "", ...classes] = name.split(".");
    const made = document.createElement(tagName);
    if (classes.length > 0) {
        made.className = classes.join(" ");
    }
    for (const [key, value] of Object.entries(attributes)) {
        setAttribute(made, key, value);
    }
    for (const part of content.flat()) {
        if (part) {
            made.append(part);
        }
    }
    return made;
}

/** An element without attributes. @param {string} name @param {Content[]} content */
export function tag(name, ...content) {
    return element(name, {}, ...content);
}

/** A line of smaller text, or nothing. @param {string | false | null | undefined} text */
export function note(text) {
    return text ? tag("small", text) : null;
}

/** @param {string} title @param {Content[]} content */
export function section(title, ...content) {
    return element("section", { "data-key": title }, tag("h2", title), ...content);
}

/** @param {string} key @param {Content} summary @param {Content[]} content */
export function fold(key, summary, ...content) {
    return element("details", { "data-key": key }, tag("summary", summary), ...content);
}

/**
 * A list that shows its first rows, and folds the others.
 * @param {HTMLElement[]} rows
 * @param {number} shown
 */
export function rowList(rows, shown = rows.length) {
    const folded = rows.length > shown + 1 ? rows.slice(shown) : [];
    return tag("div.panel",
        tag("ul.rows", rows.slice(0, rows.length - folded.length)),
        folded.length > 0 && fold("more", `${folded.length} more`, tag("ul.rows", folded)));
}

/** @typedef {"well" | "idle" | "move" | "watch" | "bad"} Tone */

/** A word with the shape and the colour of its tone. @param {Tone} tone @param {Content[]} words */
export function marked(tone, ...words) {
    return tag(`span.mark.${tone}`, tag("span", ...words));
}

/** A command with a button that copies it. @param {string} purpose @param {string} command */
export function commandLine(purpose, command) {
    return element("div.command", { "data-key": command },
        purpose && tag("span", `${purpose}:`),
        tag("span.copyable",
            tag("code", unbroken(command, /(\S+)/)),
            element("button", { "type": "button", "data-copy": "", "aria-label": `Copy ${command}` }, "Copy")));
}

/** Keeps a line from ending within a name such as us-east-1. @param {string} text */
export function unbroken(text, names = /(\S+-\S+)/) {
    return text.split(names).map((part, i) => (i % 2 === 1 ? tag("span.whole", part) : part));
}

/** @param {string} name */
export function serviceLink(name) {
    return element("a", { "href": `#/${name}`, "data-key": name }, name);
}

/**
 * The Content-Security-Policy forbids the attribute `style`, and allows the property.
 * @param {HTMLElement} target @param {string} key @param {string} value
 */
function setAttribute(target, key, value) {
    if (key === "style") {
        target.style.cssText = value;
    } else {
        target.setAttribute(key, value);
    }
}

/** @param {Node} node */
function identity(node) {
    return node instanceof HTMLElement ? `${node.nodeName} ${node.dataset.key ?? ""}` : node.nodeName;
}

/** The attribute `open` is left alone, because the reader opens and closes folds.
 * @param {HTMLElement} old @param {HTMLElement} fresh */
function updateAttributes(old, fresh) {
    for (const key of new Set([...old.getAttributeNames(), ...fresh.getAttributeNames()])) {
        const value = fresh.getAttribute(key);
        if (key === "open" || value === old.getAttribute(key)) {
            continue;
        }
        if (value === null) {
            old.removeAttribute(key);
        } else {
            setAttribute(old, key, value);
        }
    }
}

/** @param {Node} parent @param {Node[]} wanted */
function updateChildren(parent, wanted) {
    const spare = [...parent.childNodes];
    const children = wanted.map((fresh) => {
        const at = spare.findIndex((old) => identity(old) === identity(fresh));
        const [old] = at < 0 ? [] : spare.splice(at, 1);
        if (old instanceof HTMLElement && fresh instanceof HTMLElement) {
            updateAttributes(old, fresh);
            updateChildren(old, [...fresh.childNodes]);
        } else if (old && old.nodeValue !== fresh.nodeValue) {
            old.nodeValue = fresh.nodeValue;
        }
        return old ?? fresh;
    });
    spare.forEach((old) => old.remove());
    children.forEach((child, i) => {
        if (parent.childNodes[i] !== child) {
            parent.insertBefore(child, parent.childNodes[i] ?? null);
        }
    });
}

/**
 * Changes only what differs. The page is drawn each second, and the reader keeps the focus, the selection, open
 * folds and the screen reader's place.
 * @param {HTMLElement} parent @param {Part[]} content
 */
export function update(parent, content) {
    const focused = document.activeElement;
    updateChildren(parent, [...tag("div", content).childNodes]);
    if (focused instanceof HTMLElement && focused !== document.activeElement) {
        focused.focus({ preventScroll: true }); // its row has changed places
    }
}
