// Asks the node for one document, again and again.

const EVERY_MS = 1000;
const SOON_MS = 150; // the pause before asking again while the node is still making the document
const SOON_MAX = 10; // the most such quick retries in a row
const TIMEOUT_MS = 4000;

/** @template T */
export class Source {
    /** The last good answer. @type {T | null} */
    document = null;
    /** Why the last request brought no document; "": it brought one. */
    trouble = "";
    #text = "";
    // Two clocks are read: only the wall clock advances while a laptop sleeps, but it can be set back.
    #renewedAt = { wall: Date.now(), stopwatch: performance.now() };
    #isClosed = false;

    /**
     * @param {string} path relative, so that the page works below any path of a proxy
     * @param {() => void} onAnswer
     */
    constructor(path, onAnswer) {
        void this.#poll(path, onAnswer);
    }

    /** The time since the document last changed. Each document holds the time when it was made. */
    get ageMs() {
        return Math.max(Date.now() - this.#renewedAt.wall, performance.now() - this.#renewedAt.stopwatch);
    }

    close() {
        this.#isClosed = true;
    }

    /** @param {string} path @param {() => void} onAnswer */
    async #poll(path, onAnswer) {
        for (let tries = 0; !this.#isClosed;) {
            const status = await this.#ask(path);
            tries = status === 202 ? tries + 1 : 0;
            setTimeout(onAnswer); // a fault in drawing must not end the polling
            await new Promise((resolve) => setTimeout(resolve, tries > 0 && tries < SOON_MAX ? SOON_MS : EVERY_MS));
        }
    }

    /** @param {string} path @returns {Promise<number>} the HTTP status; 0: no answer */
    async #ask(path) {
        try {
            const answer = await fetch(path, { redirect: "manual", signal: AbortSignal.timeout(TIMEOUT_MS) });
            const text = await answer.text();
            const isDocument = answer.status === 200 && answer.headers.get("Content-Type") === "application/json";
            if (isDocument && text !== this.#text) {
                this.document = JSON.parse(text);
                this.#text = text;
                this.#renewedAt = { wall: Date.now(), stopwatch: performance.now() };
            }
            this.trouble = isDocument ? "" : describe(answer);
            return answer.status;
        } catch {
            this.trouble = "The node, or the way to it, is down.";
            return 0;
        }
    }
}

/** @param {Response} answer that is no document */
function describe(answer) {
    if (answer.status === 202) {
        return "The node answers, but its main loop makes no progress.";
    }
    const wantsSignIn = answer.type === "opaqueredirect" || [200, 401, 403].includes(answer.status);
    return wantsSignIn ? "Reload the page to sign in again." : `The answer has status ${answer.status}.`;
}
