// The documents that explain/documents/web_page.c makes. Times (`*_at`) are ISO 8601 in UTC.
// During an upgrade, the leader may run the last release. A key that it doesn't send gets a "?".

type Level = "now" | "soon" | "know";

/** `page/group` */
interface Group {
    cluster: string | null;
    /** The node that made the document: the leader, if the leader answers. */
    node: string;
    /** The node that serves the page. */
    shown_by: string;
    /** A follower serves its leader's document only if it has this key. */
    own_words_only: true;
    leader: string | null;
    has_quorum: boolean;
    wall_at: string;
    automation: "on" | "off" | "halted";
    summary: string;
    summary_parts: SentenceParts;
    level: Level | null;
    outlook: string | null;
    caches: string | null;
    concerns: Concern[];
    applied_index: number;
    services: Service[];
    regions: string[];
    nodes: GroupNode[];
    runbooks: Runbook[];
    runs: Run[];
    events: TimelineEvent[];
}

/** "shop is moving.", "To stop it" and "noctuactl cancel shop". */
interface SentenceParts {
    statement: string;
    purpose: string | null;
    command: string | null;
}

interface Concern {
    word: string;
    /** What people see in place of the word. */
    title: string;
    level: Level;
    service: string | null;
    /** The region whose outage this is about. */
    region: string | null;
    /** The position of the concern that stands for all that say the same of different services. */
    alike: number | null;
    /** A command that answers this concern for several services. */
    command_for_all: string | null;
    sentence: string | null;
    sentence_parts: SentenceParts;
    text: string | null;
    command: string | null;
    alarm: string | null;
    since_at: string | null;
}

interface GroupNode {
    name: string;
    region: string | null;
    role: string;
    behind_ms: number | null;
}

interface Service {
    name: string;
    owner: string | null;
    mode: string;
    state: string;
    active: string | null;
    target: string | null;
    if_active_died: string | null;
    next: {
        action: "move" | "ask" | "wait" | "stay" | null;
        obstacle: string | null;
        obstacle_text: string | null;
        in_ms: number | null;
        faults: string | null;
    };
    /** The time until the last user is served in the new region, and the parts that come on top of it. */
    served: { in_ms: number; on_top: string[] } | null;
    confirming_ms: number | null;
    confirm_ms: number;
    rto_ms: number | null;
    errors: { region: string; percent: number }[];
    places: Place[];
    /** The open operation, else the last one. */
    move: { kind: string; result: string; turn: string | null; to: string | null; took_ms: number } | null;
    ended_at: string | null;
    /** Null unless it is open. */
    operation: Operation | null;
}

/** What one region is for one service. */
interface Place {
    region: string;
    verdict: string;
    looks_down: boolean;
    maintenance: boolean;
    takes_writes: boolean;
    worst: FailingCheck | null;
    copies: number | null;
    lag_ms: number | null;
}

interface FailingCheck {
    check: string;
    code: string;
    http_status: number | null;
    failing_ms: number;
}

/** Why an open move waits, and where its users are meanwhile. */
interface Course {
    waits_for: string;
    reason: string | null;
    held: boolean;
    users_in: string;
    text: string;
}

interface Operation {
    kind: string;
    phase: string;
    result: string;
    ending: string | null;
    turn: string | null;
    course: Course | null;
    open: boolean;
    automatic: boolean;
    from: string | null;
    to: string | null;
    actor: string | null;
    reason: string | null;
    began_at: string | null;
    ended_at: string | null;
    /** The move whose times are the steps' `usual_ms`. Null: they are estimates. */
    usual_at: string | null;
    cancel: string | null;
    steps: Step[];
}

interface Step {
    name: string;
    kind: string;
    phase: string;
    target: string | null;
    attempts: number;
    needs: string[];
    detail: string | null;
    trouble: string | null;
    started_at: string | null;
    ended_at: string | null;
    usual_ms: number | null;
}

interface Runbook {
    service: string;
    runbook: string;
    next_at: string | null;
    good_at: string | null;
}

interface Run {
    number: number;
    service: string;
    runbook: string;
    phase: string;
    step: number | null;
    waits: boolean;
    actor: string | null;
    reason: string | null;
    began_at: string | null;
    ended_at: string | null;
    took_ms: number | null;
    choices: string[];
    steps: RunStep[];
}

interface RunStep {
    index: number;
    kind: string;
    phase: string;
    text: string | null;
    detail: string | null;
    trouble: string | null;
    took_ms: number | null;
    usual_ms: number | null;
}

interface TimelineEvent {
    number: number;
    at: string | null;
    kind: string;
    operation: string | null;
    result: string | null;
    ending: string | null;
    service: string | null;
    region: string | null;
    to: string | null;
    subject: string | null;
    actor: string | null;
    detail: string | null;
    text: string | null;
    took_ms: number | null;
}

/** `page/services/NAME` */
interface Details {
    name: string;
    home: string | null;
    wall_at: string;
    nodes: { name: string }[];
    regions: Votes[];
    mongo: ReplicaSet | null;
    databases: Database[];
    capacity: Capacity[];
    users: { result: string; text: string } | null;
    explain: Explanation;
    operation: Operation | null;
    runs: Run[];
    moves: Move[];
    events: TimelineEvent[];
}

interface Database {
    name: string;
    region: string;
    active: boolean;
    role: string;
    lag_ms: number | null;
}

interface Votes {
    name: string;
    verdict: string;
    votes: { down: number; need: number };
    /** In the order of `Details.nodes`. */
    opinions: string[];
    worst: FailingCheck | null;
}

interface Explanation {
    to: string | null;
    gates: Gate[];
    loss: { text: string } | null;
    choices: string[];
    choice_parts: { words: string | null; command: string | null }[];
    unmade_checks: string[];
}

interface Gate {
    gate: string;
    value: string;
    limit: string;
    result: string;
    doc: string;
}

interface ReplicaSet {
    name: string | null;
    voters: number;
    voters_answering: number;
    left_out: string[];
    members: Member[];
}

interface Member {
    host: string;
    region: string | null;
    state: string;
    writable: boolean;
    votes: boolean;
    lag_ms: number | null;
    trouble: string | null;
}

interface Capacity {
    name: string;
    kind: string;
    wanted: number;
    regions: { region: string; asked: number | null; ready: number | null; trouble: string | null }[];
}

interface Move {
    at: string | null;
    kind: string;
    result: string;
    ending: string | null;
    from: string | null;
    to: string | null;
    by: string | null;
    reason: string | null;
    lost: string | null;
    took_ms: number | null;
}
