// Made from the types of the server by `make types`. Do not edit.

/** In `Snapshot.ages`: the observer does not list the member. */
export const NOT_LISTED = 255;

/** The set speed is reached this many ticks after a mark, and varies by this factor. */
export const USUAL_QUIET_TICKS = 20;
export const MAX_PACE = 7;

/** Attributes of nodes: those with a meaning, and how many the history has at most. */
export const ROLE_ATTRIBUTES = ["role", "state", "status", "phase"];
export const TERM_ATTRIBUTES = ["term", "current_term", "epoch", "ballot", "round"];
export const MAX_ATTRIBUTES = 20;

/** The most peers that have timers and cells, and the most cells of a row. */
export const MAX_DETAILED = 16;
export const MAX_CELLS = 24;

/** The most messages in the path of an operation. */
export const MAX_PATH = 200;

/** The properties that runs are checked against, with their rules. */
export const PROPERTIES: readonly (readonly [string, string])[] = [
  ["code", "No handler of a node raises an exception."],
  ["invariant", "The invariants in the node's code are true after every tick."],
  ["eventually", "The node's liveness conditions become true after faults and operations have ended."],
  ["detection", "A crashed peer is removed from one list, and then from all lists, within the time limits."],
  ["replicas", "The newest version of each key is stored on all its replicas, and on no other peer."],
  ["durability", "No acknowledged write is ever lost."],
  ["consistency", "Operations on a key give the same results as if they ran one at a time on a single copy."],
  ["completeness", "The running peers form one group, and each peer lists exactly the other running peers."],
  ["accuracy", "No live member is ever removed from a list."],
  ["agreement", "All live members have the same ring."],
  ["progress", "An operation gets an answer in time if a quorum of its replicas can be reached."],
  ["assumptions", "The run does not break the node's assumptions."],
  ["faults", "Each fault and operation of the run takes effect."],
];

/** Those that users' nodes have besides, or instead of one with the same name. */
export const NODE_LIVENESS: readonly (readonly [string, string])[] = [["progress", "After enough time without faults, clients get answers."], ["convergence", "After enough time without faults and writes, all copies of a key are equal."]];

/** What each kind of client operation means; see `actions/operations.py`. */
export const OPERATIONS: Readonly<Record<OperationKind, Record<"needs_key" | "writes" | "stores" | "deletes" | "compares", boolean>>> = {
  create: {"needs_key": false, "writes": true, "stores": true, "deletes": false, "compares": false},
  read: {"needs_key": true, "writes": false, "stores": false, "deletes": false, "compares": false},
  update: {"needs_key": true, "writes": true, "stores": true, "deletes": false, "compares": false},
  delete: {"needs_key": true, "writes": true, "stores": false, "deletes": true, "compares": false},
};

export type OperationKind = "create" | "read" | "update" | "delete";

export type Outcome = "success" | "failure" | "timeout" | "lost";

export type PeerState = "waiting" | "joining" | "member" | "leaving" | "failed" | "left";

export type Unknown = "messages" | "ages" | "positions" | "keys";

export type RunState = "running" | "paused" | "finished" | "broken";

export type RunOrigin = "run" | "log";

export type GradingState = "running" | "done" | "failed" | "cancelled";

export type ScenarioGroup = "course" | "ours" | "fault" | "uploaded" | "node" | "served";

export type Lane = "failure" | "detection" | "operation" | "unserved" | "network" | "peer" | "property" | "role" | "error" | "said";

export type MarkKind = "" | "crashed" | "restarted" | "restarted-with-disk" | "joined" | "leaving" | "forgotten" | "suspected" | "wrongly-suspected" | "removed" | "wrongly-removed" | "fault-began" | "fault-ended" | "started" | "failure" | "timeout" | "lost" | "rejected" | "exception" | "role" | "said" | "said-no-more" | "wait" | "violated" | "never-struck" | "outside";

export type VerdictKind = "" | "outside" | "unchecked" | "misplaced" | "missing-write" | "lost-write" | "wrong-answer" | "too-hard" | "workload-error" | "unlisted" | "still-listed" | "no-group" | "outsider" | "different-lists" | "removed-alive" | "timeout" | "never-answered" | "waiting-client" | "wait" | "exception" | "false-claim" | "relapse" | "copies-differ";

export type PropertyStatus = "holds" | "open" | "violated";

export type FaultImpact = "cuts" | "loses" | "holds" | "alters" | "stops" | "slows" | "skews" | "crashes" | "starts" | "leaves" | "ends";

export type FieldKind = "peer" | "newcomer" | "peers" | "groups" | "probability" | "ticks" | "offset" | "range" | "until" | "key" | "count" | "message" | "receivers";

/**
 * Pause, resume or step a run, or set its speed.
 *
 * `value` is the number of ticks for `step`, and the ticks per second for `speed`.
 */
export interface Control {
  run: string;
  command: "pause" | "resume" | "speed" | "step";
  value?: number | null;
}

/**
 * Add a fault such as `FAIL 3`, or any other actions, to the next tick of a run.
 *
 * If any action is invalid, none is added.
 */
export interface Act {
  run: string;
  line: string | readonly string[];
}

/** Undo the last injected action. Fails with 409 if no action is waiting to take effect. */
export interface Undo {
  run: string;
}

/** Subscribe to the state updates (frames) of `run`. The response has its complete state. */
export interface Watch {
  run: string;
}

/** Unsubscribe from the state updates of `run`. */
export interface Unwatch {
  run: string;
}

/** Get the state of `run` after `tick` ticks. The field `history` of the response is null. */
export interface Seek {
  run: string;
  tick: number;
}

/**
 * Subscribe to the event `files`, which is sent whenever a served file is saved.
 *
 * The response is the current state of the files.
 */
export interface FollowFiles {
}

/**
 * An update of a run's state, which is sent to the clients that watch the run.
 *
 * Attributes:
 *     number: The sequence number of the frame in its run. A client that misses a frame must send
 *         `watch` again.
 *     complete: Whether the frame stands alone. If not, `history` has only the changes since the
 *         previous frame, and `snapshot.keys` is null if the keys are unchanged. In a large group,
 *         `snapshot.ages` may then be null too.
 *     history: Null in the response to `seek`.
 */
export interface Frame {
  run: string;
  number: number;
  complete: boolean;
  state: RunState;
  snapshot: Snapshot;
  history: History | null;
}

/**
 * The settings and the current state of a run.
 *
 * To keep lists of runs short, `scenario`, `conf`, `faults`, `notes` and `tested_key` are empty or
 * null in them.
 *
 * Attributes:
 *     id: Identifies the run on this server.
 *     scenario: The text of the scenario.
 *     tick: The number of ticks computed so far.
 *     ticks: The length of the run.
 *     speed: Ticks per second, or 0 for as fast as possible.
 *     actions: The injected actions so far, as lines with their ticks.
 *     error: Why the run broke, or why the server paused it.
 *     origin: `log` for the replay of a graded log, else `run`. A replay has ended and cannot be
 *         changed. Its `scenario` is empty and its `seed`, `fanout`, `t_fail` and `t_cleanup` are
 *         0, because a log does not contain them.
 *     grading: For a replay, the grading that the log belongs to.
 *     run_id: Identifies the run anywhere. It is a hash of scenario, seed, actions and engine.
 *     conf: The whole run as one `.conf`, including its seed and the injected actions.
 *     parent: The run that this one branched from, after `forked_at` ticks.
 *     label: A name given by a user.
 *     rules: The version of the simulation rules. An older run keeps its version.
 *     newest_rules: The version of the rules that new runs use.
 *     node: The user's code that the peers run, or null for the built-in store.
 *     store: The variant of the built-in store: `SOUND`, or one with a planted bug.
 *     injected: The injected actions in structured form.
 *     faults: The faults in the scenario's own timeline, in structured form.
 *     tested_key: The key that the scenario uses most.
 *     of_lesson: Whether a lesson started and labelled the run.
 *     notes: Notes about parts of the scenario that have no effect.
 *     premises: The assumptions of the course's checks that an added action can make untrue. It
 *         is empty in lists of runs.
 *     subject: Whose code the peers run, and its version. It is null for the replay of a log,
 *         and if the scenario cannot be read.
 */
export interface RunInfo {
  id: string;
  name: string;
  scenario: string;
  seed: number;
  peers: number;
  tick: number;
  ticks: number;
  state: RunState;
  speed: number;
  fanout: number;
  t_fail: number;
  t_cleanup: number;
  replicas: number;
  read_quorum: number;
  write_quorum: number;
  actions: readonly string[];
  created: string;
  error: string | null;
  origin: RunOrigin;
  grading: string | null;
  run_id: string;
  conf: string;
  parent: string | null;
  forked_at: number | null;
  label: string;
  rules: number;
  newest_rules: number;
  node: NodeInfo | null;
  store: string;
  injected: readonly ActionInfo[];
  faults: readonly ActionInfo[];
  tested_key: string | null;
  of_lesson: boolean;
  notes: readonly string[];
  premises: readonly Premise[];
  subject: Subject | null;
}

/**
 * The grade of a run after `tick` ticks.
 *
 * Attributes:
 *     final: Whether the run has ended.
 *     mp1: The checks of the membership assignment, if that applies to the run.
 *     mp2: The checks of the store assignment, if that applies to the run.
 *     lacking_evidence: The properties that the run must test to pass, but has not tested.
 *     verdict: The overall result. It is null until the run ends, and always null for a replayed
 *         log.
 *     tolerance: Whether the peers have survived so far. It is null until the user adds a
 *         fault. At the end of the run, it then equals `verdict.tolerance`.
 *     audit_progress: While a copy of the run checks the keys, its progress from 0 to 1, and else
 *         null. `tolerance` is then that of an earlier tick, and `final` is false. This occurs
 *         only in a socket's messages, because a request waits for the result.
 */
export interface RunGrade {
  run: string;
  tick: number;
  final: boolean;
  mp1: Section;
  mp2: Section;
  note: string;
  lacking_evidence: readonly string[];
  verdict: RunVerdict | null;
  tolerance: ToleranceReport | null;
  audit_progress: number | null;
}

/**
 * An error, in the format of RFC 9457 (application/problem+json).
 *
 * If the error is in a text that the client sent, `line` is the number of the faulty line.
 */
export interface Problem {
  title: string;
  status: number;
  detail: string;
  type: string;
  line?: number;
}

/** The current state of all files that the server reloads when they are saved. */
export interface ServedFileList {
  files: readonly ServedFile[];
}

/** An empty response, which only reports success. */
export interface Done {
}

/**
 * The stored classes that a client may see, newest first.
 *
 * Attributes:
 *     is_staff: Whether the client is known to be staff. If not, only its own uploads are listed.
 *     needs_token: Whether the server has a token with which the client would be staff.
 */
export interface ClassList {
  classes: readonly StoredClass[];
  is_staff: boolean;
  needs_token: boolean;
}

/**
 * The health and version of the server.
 *
 * `status` is "ok", or says why data cannot be stored or read, such as "the disk is full".
 * `compiling` and `is_building_saved_page` are only present while a new installation still builds
 * these parts in the background.
 */
export interface Health {
  status: string;
  version: string;
  compiling?: CompileProgress | null;
  is_building_saved_page?: boolean;
}

/**
 * A scenario in the server's library.
 *
 * Attributes:
 *     shipped: Whether it comes with Ringscope or from a served file. If so, an upload can hide it
 *         but not change it.
 *     summary: The comment at its top, or a sentence generated from its settings.
 *     notes: Warnings as in `CheckedConf`. They are only set in the response to an upload.
 */
export interface ScenarioInfo {
  name: string;
  text: string;
  shipped: boolean;
  summary: string;
  group: ScenarioGroup;
  notes: readonly string[];
}

/**
 * The result of checking a `.conf`: either its errors, or the run that it describes.
 *
 * Attributes:
 *     notes: Warnings about what was assumed in parsing, and about settings that have no effect.
 *         Each is the rest of a sentence that starts with the file name.
 *     constants: The constants of the scenario's node that a `.conf` can set.
 */
export interface CheckedConf {
  problems: readonly ConfProblem[];
  run_id: string;
  peers: number;
  ticks: number;
  seed: number;
  notes: readonly string[];
  constants: readonly NodeSetting[];
}

/**
 * The kind of an uploaded file, as detected from its content, and its decoded text.
 *
 * Attributes:
 *     name: A valid scenario or lesson name, derived from the file name.
 *     text: The decoded text. It is empty for logs and archives, and if there is an `error`.
 *     notes: What was assumed in reading the file.
 *     error: Why the file could not be decoded, or null.
 */
export interface RecognizedFile {
  kind: "archive" | "counts" | "lesson" | "log" | "node" | "recording" | "scenario" | "unknown";
  name: string;
  text: string;
  notes: readonly string[];
  error: string | null;
}

/** A setting, verb or keyword of a scenario file, for completion and help in an editor. */
export interface ConfWord {
  word: string;
  kind: "key" | "keyword" | "verb";
  example: string;
  meaning: string;
}

/**
 * The dashboard's input form for one kind of fault.
 *
 * The scenario line consists of `words`, then the values of `fields`, then `last_words`.
 *
 * Attributes:
 *     on: Whether the fault affects peers or the network.
 *     paragraph: What the fault does, which real failure it models, and what to watch for.
 *     demo: The name of the shipped scenario that demonstrates the fault.
 *     does: The kind of effect, which determines how the fault is drawn.
 *     ends: The line that ends the fault early, or an empty string. `{peer}` in it stands for the
 *         value of the field `peer`.
 *     summary: `paragraph` without the part on what to watch for. That part is true only of the
 *         built-in store.
 */
export interface FaultForm {
  name: string;
  title: string;
  on: "network" | "peers";
  words: string;
  fields: readonly FaultField[];
  paragraph: string;
  demo: string;
  does: FaultImpact;
  ends: string;
  last_words: string;
  summary: string;
}

/** An entry in the list of lessons. `minutes` is the estimated time to take the lesson. */
export interface LessonInfo {
  name: string;
  title: string;
  summary: string;
  minutes: number;
  steps: number;
}

/**
 * A lesson that is ready to be shown.
 *
 * `conf` is the text of its scenario. It is empty for a lesson that was generated from a log.
 */
export interface Lesson {
  name: string;
  title: string;
  summary: string;
  minutes: number;
  conf: string;
  steps: readonly LessonStep[];
  form: "story" | "workbench";
}

/**
 * A lesson in the three forms that the editor needs.
 *
 * Attributes:
 *     text: The TOML file.
 *     source: The fields of that file.
 *     lesson: The result of running the lesson's scenario.
 */
export interface EditedLesson {
  text: string;
  source: LessonSource;
  lesson: Lesson;
}

/**
 * A lecture as its presenter sees it.
 *
 * Attributes:
 *     phones: The number of phones that follow the lecture.
 *     shown: The index of the question that the phones show, or null if they show none.
 */
export interface Lecture {
  code: string;
  title: string;
  phones: number;
  shown: number | null;
  results: readonly PollResult[];
}

/**
 * A lecture as one phone sees it.
 *
 * Attributes:
 *     version: A number that increases whenever the presenter changes the lecture.
 *     poll: The current question, or null if none is shown.
 *     choice: This phone's vote on the current question, or null if it has not voted.
 *     because: The explanation of this phone's choice, or of the correct one if it has not voted.
 *         It is empty until the answer is revealed.
 *     score: How many of the revealed questions this phone answered correctly.
 *     revealed: The number of questions whose answers have been revealed.
 *     over: Whether the presenter has reached the end of the lecture.
 */
export interface Ballot {
  title: string;
  version: number;
  poll: Poll | null;
  choice: number | null;
  because: string;
  score: number;
  revealed: number;
  over: boolean;
}

/** A stored lesson that anyone can open at /learn/CODE, where CODE is its `code`. */
export interface SharedLesson {
  code: string;
  name: string;
}

/**
 * The differences between the runs with the ids `a` and `b`.
 *
 * Operations and marks are compared for the first `until` ticks, and action lines for all ticks.
 *
 * Attributes:
 *     differ_at: The number of ticks after which their states first differ, or None if they never
 *         do. The states may become equal again later.
 *     actions_a: The action lines that only run `a` has. `actions_b` is the same for run `b`.
 *     ticks_a: The tick of each line in `actions_a`. `ticks_b` is the same for `actions_b`.
 *     marks_a: The timeline marks that only run `a` has. `marks_b` is the same for run `b`.
 *     settings: The settings that differ, and the seed if it differs.
 *     numbers: The measures of both runs, including those that are equal.
 */
export interface Comparison {
  a: string;
  b: string;
  until: number;
  differ_at: number | null;
  actions_a: readonly string[];
  actions_b: readonly string[];
  operations: readonly OperationDifference[];
  checks: readonly CheckDifference[];
  marks_a: readonly Mark[];
  marks_b: readonly Mark[];
  settings: readonly SettingDifference[];
  numbers: readonly NumberDifference[];
  ticks_a: readonly number[];
  ticks_b: readonly number[];
}

/**
 * The C++ variables of one peer after `after` ticks.
 *
 * `variables` is null if the peer is not running at that time, or if it does not run C++.
 */
export interface Variables {
  peer: number;
  after: number;
  variables: PeerVariables | null;
}

/**
 * Compiler results that a student should read before submitting a solution.
 *
 * Attributes:
 *     built: A sentence on how the code is compiled, or an empty string if it is not compiled.
 *     blocking: Problems that could cost points in the course, such as an error from `make`.
 *     warnings: The compiler's warnings.
 */
export interface Remarks {
  built: string;
  blocking: readonly string[];
  warnings: readonly string[];
}

/**
 * A shell command that debugs a run on the server's machine.
 *
 * Add `--tick` and `--peer` to it, or `--message`. `command` is null if the run has no C++ code.
 */
export interface DebugCommand {
  command: string | null;
}

/**
 * A progress report of an experiment.
 *
 * Attributes:
 *     runs: The runs that were measured since the previous report.
 *     error: Why the experiment stopped early, or null.
 *     notes: Warnings about scenario lines and varied settings that have no effect. A report with
 *         notes is sent before any runs.
 */
export interface ExperimentProgress {
  runs: readonly MeasuredRun[];
  error: string | null;
  notes: readonly string[];
}

/**
 * The progress and results of a job that grades scenarios.
 *
 * Attributes:
 *     done: How many of the `total` runs are complete.
 *     reports: One report for each seed that has been graded so far.
 *     error: The reason, if the state is `failed`.
 *     nodes: The names of the graded nodes. It is empty if the built-in store is graded.
 *     verdict: The verdict on all reports together, or null until they are complete.
 *     summary: The verdict and its cause, in one line.
 *     answers: The result as the shell shows it, and then its details. It is empty until the
 *         reports are complete.
 *     subjects: The code that is graded. It is empty in a grading that an older release stored.
 *     replaced_scenarios: Those of the `scenarios` that are uploads in place of a built-in or
 *         served scenario of the same name.
 */
export interface Grading {
  job: string;
  state: GradingState;
  seeds: string;
  scenarios: readonly string[];
  done: number;
  total: number;
  reports: readonly Report[];
  error: string | null;
  nodes: readonly string[];
  verdict: "failed" | "passed" | "undecided" | null;
  summary: string;
  answers: readonly ResultLine[];
  subjects: readonly Subject[];
  replaced_scenarios: readonly string[];
}

/**
 * The settings that an upload suggests, and the facts behind them.
 *
 * Attributes:
 *     is_class: Whether staff should confirm the settings. It is false for a student's own work.
 *     programs: The number of students who submitted a program.
 *     logs: The number of students who submitted any log, even one that a run left behind.
 *     needs_skeleton: Whether a program has no Makefile, so that only a skeleton can build it.
 *     classes: The stored classes that the upload may continue, newest first. The id of each has
 *         what its students submit.
 */
export interface Proposal {
  settings: AssignmentSettings;
  is_class: boolean;
  programs: number;
  logs: number;
  needs_skeleton: boolean;
  classes: Readonly<Record<string, "logs" | "programs">>;
}

/**
 * The grades of an upload. Unless they are of a class, newer uploads may replace them.
 *
 * Attributes:
 *     rules: If programs were uploaded, a description of which run counts for the grade.
 *     remarks: For a class, notes on what was assumed and on which students are missing.
 *     problems: Issues that staff must resolve, such as files that belong to no student.
 *     tables: For a class, the file names of the additional reports that can be downloaded.
 *     exports: For each learning platform, such as Canvas, what importing the grades would do.
 *     sheet: For a class, the points of each person, the roster, and the choices of the staff.
 *     assignment: For a class, the settings that it was graded with. Releases up to 0.12 did not
 *         store them.
 *     heading: These settings in words.
 *     warnings: Sentences about risky settings, hidden corrections and changed grades.
 *     omitted: Corrections from earlier uploads of this class, which staff must apply or decline.
 *     declined: Corrections that staff have declined or undone. Later uploads do not need them.
 *     has_hidden_corrections: Whether the assignment had corrections that the uploader may not
 *         see, or has a damaged class. They are not in `omitted`, and may be for other students.
 *     changed_grades: The points that differ from the last upload of this class and assignment.
 *     corrected_work: An entry for each of the corrections in `sheet`, in the same order.
 *     uploads: The ids of the uploads that have continued this class, oldest first.
 *     notes: Those of the `remarks` that are about the last of these uploads.
 *     links: For each result page that the class has ever had, the people whose grades it shows.
 *         Each has a name, an id and a platform.
 */
export interface LogGrading {
  id: string;
  created: string;
  sets: readonly LogSetGrade[];
  rules: string | null;
  remarks: readonly string[];
  problems: readonly string[];
  tables: readonly string[];
  exports: readonly PlatformTable[];
  sheet: MarkSheet | null;
  assignment: AssignmentSettings | null;
  heading: string;
  warnings: readonly string[];
  omitted: readonly Correction[];
  declined: readonly Correction[];
  has_hidden_corrections: boolean;
  changed_grades: readonly ChangedGrade[];
  corrected_work: readonly CorrectedWork[];
  uploads: readonly string[];
  notes: readonly string[];
  links: Readonly<Record<string, readonly (readonly [string, string, string])[]>>;
}

/** Consecutive lines of a log, starting at line number `first`. The log has `total` lines. */
export interface LogLines {
  first: number;
  total: number;
  lines: readonly string[];
}

/**
 * The progress and results of a search for runs of `scenario` that violate a guarantee.
 *
 * Attributes:
 *     tried: The number of schedules (generated scenarios) that have been run so far.
 *     broke: How many of them violated a guarantee.
 *     seconds: How long the search has taken so far.
 *     shrinking: Whether a failing schedule is being reduced to a smaller one.
 *     error: Why the search failed, or why the server cancelled it.
 *     lines: How many lines are left in the schedule that is being shrunk.
 *     coverage: Sentences that describe what the schedules have exercised and checked.
 *     assumptions: The assumptions that the node declares.
 *     node: The `NODE` value of the node under test, or null for the built-in store.
 *     code: Which parts of the node's code the schedules have executed.
 *     smallest: The current form of the schedule that is being shrunk. If the search is cancelled,
 *         it becomes the last of the `findings`.
 *     lacking: The properties that no schedule has checked yet. The search cannot pass until they
 *         are checked.
 *     subject: Whose code is tested, and its version.
 */
export interface Hunt {
  job: string;
  state: GradingState;
  scenario: string;
  tried: number;
  broke: number;
  seconds: number;
  shrinking: boolean;
  findings: readonly Finding[];
  error: string | null;
  lines: number;
  coverage: readonly string[];
  assumptions: readonly Assumption[];
  node: string | null;
  code: CodeCoverage;
  smallest: Finding | null;
  lacking: readonly string[];
  subject: Subject | null;
}

/**
 * An overview of the REST API.
 *
 * Attributes:
 *     examples: Maps a purpose to a shell command, in which `$api` stands for the URL of this
 *         overview.
 *     requests: All endpoints, group by group. The main ones come first.
 *     groups: Maps the name of each group to its description.
 *     manual: The path of the manual on this server.
 */
export interface ApiIndex {
  about: string;
  examples: Readonly<Record<string, string>>;
  requests: readonly RequestInfo[];
  groups: Readonly<Record<string, string>>;
  manual: string;
}

/**
 * The state of a cluster after `tick` ticks. Tick 0 is the initial state.
 *
 * Attributes:
 *     ages: A square matrix of bytes, with a row per observer and a column per member. A cell
 *         holds the ticks since the observer last saw a newer heartbeat of the member, at most
 *         254, or `NOT_LISTED` (255). For a paused observer, time stops at its last turn. The
 *         field is None if the matrix was too large to send this time.
 *     ages_side: The side length of `ages`, normally the number of peers. Above `AGES_SIDE` peers,
 *         square blocks of cells are merged into their highest value. Merging ignores a peer's own
 *         entry and observers that are down, unless the block has nothing else.
 *     keys: The first `KEYS_SHOWN` of the `key_count` keys, in byte order. In a frame sent to the
 *         dashboard, None means that they are the same as in the previous frame.
 *     faults: The active faults, in the order in which they began.
 *     places: All ring positions of each peer. It is empty if each peer has only one position, and
 *         None if there are too many to draw.
 *     attributes: For each peer that runs a user's node, its attribute names and shortened values.
 *     looks: How to draw each peer that runs a user's node. It is empty if no node has a custom
 *         look, a timer or a member list.
 *     repairs: The repair messages for `keys` that were sent in the last tick and were not lost.
 *     unknown: The parts that are missing because the snapshot was rebuilt from a log.
 *
 * Each value in `unknown` has this effect:
 *
 * - "messages": There are no messages and no faults.
 * - "ages": A cell of `ages` is either 0 (listed) or `NOT_LISTED`.
 * - "positions": Peers and keys are spaced evenly on the ring, in order.
 * - "keys": A key's `replicas` are the peers that answered, and its `holders` reported success.
 */
export interface Snapshot {
  tick: number;
  peers: readonly PeerView[];
  ages: string | null;
  keys: readonly KeyView[] | null;
  messages: MessageView;
  key_count: number;
  ages_side: number;
  unknown: readonly Unknown[];
  faults: readonly FaultView[];
  places: readonly (readonly number[])[] | null;
  attributes: readonly (Readonly<Record<string, string>>)[];
  looks: readonly LookView[];
  repairs: readonly Repair[];
}

/** A hash of the whole state of peers and network after `tick` ticks. */
export interface StateHash {
  tick: number;
  hash: string;
}

/**
 * What has happened in a run: its operations, timeline marks, counts and property results.
 *
 * A history either covers the whole run so far, or is an update with only what is new or changed.
 * An operation in an update replaces the earlier one with the same transaction number, and
 * a fault replaces the earlier one with the same number.
 *
 * Attributes:
 *     attributes: The changes of the attributes of users' nodes.
 *     cut_off: For each attribute that changed too often, the tick at which its recording stopped.
 *     output: The lines that users' code has printed.
 *     damage: The changes in the keys whose stored copies contradict the confirmed writes.
 *     faults: When each fault began and ended.
 */
export interface History {
  operations: readonly OperationView[];
  marks: readonly Mark[];
  series: Series;
  properties: readonly PropertyChange[];
  attributes: readonly AttributeChange[];
  cut_off: Readonly<Record<string, number>>;
  output: readonly PrintedLine[];
  damage: readonly DamageChange[];
  faults: readonly FaultPeriod[];
}

/**
 * The consistency verdicts on the keys of a run, based on the events before `tick`.
 *
 * Attributes:
 *     keys: The requested key comes first. Then come the keys with a wrong answer or a stopped
 *         check, oldest first, and then the keys with the most operations.
 *     more_keys: The number of keys that are not listed.
 *     disturbances: The last 200 faults and peer changes, in order of time.
 */
export interface KeyHistories {
  tick: number;
  keys: readonly KeyVerdict[];
  more_keys: number;
  disturbances: readonly Disturbance[];
}

/**
 * One page of a run's events, covering the ticks from `from` to `to - 1`.
 *
 * `next` is the first tick of the next page, or null if this is the last page.
 */
export interface EventsPage {
  from: number;
  to: number;
  next: number | null;
  events: readonly (RunStarted | ActionApplied | ActionRejected | PeerStarted | PeerFailed | PeerLeaving | PeerLeft | MembersJoined | MembersSuspected | MembersTrusted | MembersRemoved | FaultBegan | FaultEnded | FaultStruck | MessagesSent | BytesSent | MessagesHeld | MessagesReleased | MessagesCounted | TickEnded | OperationStarted | ReplicaAnswered | OperationEnded | CopyStored | CopyDropped | WaitChanged | NodeChanged | NodeSaid | NodePrinted | PeerLogged | NodeFailed | InvariantViolated | EventuallyChanged)[];
}

/**
 * The messages sent in ticks `first` to `until` - 1 that match a query.
 *
 * The fields from `ids` to `transactions` are parallel lists with one entry per listed message.
 *
 * Attributes:
 *     total: The number of matching messages.
 *     every: The sampling step. If too many messages match, only one in `every` is listed.
 *     counts: The number of matching messages per tick, including those that are not listed.
 *     ids: Names such as `100m5`: the send tick, `m` (membership) or `s` (store), and the index
 *         among the messages of that layer and tick. Its duplicates are `100m5+1`, `100m5+2` etc.
 *     fates: The delivery outcomes: 0 normal, 1 lost, 2 cut off, 3 held back.
 *     arrivals: The arrival ticks. Null means that the message has not arrived, or never will.
 *     keys: The first 8 keys of each message. `more_keys` has the number of further keys.
 *     transactions: The number of each message's client operation, or 0 if it has none.
 *     moments: The changes of member lists in these ticks, other than joins. If the query names a
 *         `peer`, only those that involve it. `more_moments` counts the changes that did not fit.
 */
export interface MessageWindow {
  first: number;
  until: number;
  total: number;
  every: number;
  counts: readonly number[];
  ids: readonly string[];
  kinds: readonly string[];
  sources: readonly number[];
  targets: readonly number[];
  fates: readonly number[];
  arrivals: readonly (number | null)[];
  keys: readonly (readonly string[])[];
  more_keys: readonly number[];
  transactions: readonly number[];
  moments: readonly MembershipChange[];
  more_moments: number;
}

/**
 * The answer to a *why* question: a sentence or two, and the steps in order of time.
 *
 * Attributes:
 *     headline: A summary in about 20 words, with the cause first.
 *     answer: The exact answer, including what would have happened without the root causes.
 *     faults: For a question about a message, scenario lines that you can try in order to lose,
 *         delay or duplicate only that message. Inject them in the tick of the first step.
 *     notes: Sentences to show after the steps, such as a suggested fix.
 *     facts: The content of `answer` and then of `notes`, as structured data.
 *     tick: The tick of the event being explained, such as the end of an operation.
 *     key: The key that the question is about, or empty.
 *     transaction: The number of the operation that the question is about, or 0.
 *     without: The scenario lines that are the root causes.
 *     other_run: The text of a `.conf` file for the same run without these lines. Only the server
 *         sets it, and only if a `.conf` file can express that run.
 */
export interface Explanation {
  question: string;
  answer: string;
  steps: readonly ExplanationStep[];
  faults?: readonly string[];
  notes?: readonly string[];
  facts?: readonly (FaultActive | FaultOver | PeersChanged | LineApplied | NoFaultYet | IncidentOrigin | OperationOtherwise | OperationsUnchanged | PropertyOtherwise | ViolatedAnyway | ListOtherwise | CheckOtherwise | MaybeLuck | WithMoreTime | WithDisks | StillInForce | LongOver | CauseUnknown | FailsAnyway | ClientAsked | ClientGot | WrongResult | CoordinatorLost | NeverWritten | KeyInTheWay | KeyHolders | CopiesChanged | CopiesNow | NoCopySent | CopiesRestored | RoundBegan | ReplicasReplied | ReplicasDown | RoundHindered | ReplicasSilent | RepliesUseless | RoundTally | RefusalDecided | NoTimeLeft | OperationSlow | WriteState | ReplicasEmpty | StoreWaits | WriteStored | WriteMissed | WriteLost | HoldersUnlisted | CopyObtained | CopyRepaired | DecidedEarly | LastHeartbeat | NoHeartbeat | MemberSilent | MemberDetected | DetectionJudged | LastNews | NoNews | ListChanged | ListState | ListSeen | MembersNoticed | MessageCarried | MessageMoved | MessageHindered | TargetDown | TargetReacted | ListUpdated | ReplyDecided | MessagesMissed | HandlerRan | StepsOmitted | TrailEnded | PeerAnswered | NoResult | ReplicasLogged | PeerWaits | ValuesHeld | PeerPrinted | SystemObserved | PropertyViolated | CheckJudged | OperationBehind | LogLine | CheckOutgrown | DefectFound)[];
  tick?: number | null;
  key?: string;
  transaction?: number;
  without?: readonly string[];
  other_run?: string;
  headline?: string;
}

/**
 * The result of running the same node twice with the same seed.
 *
 * `difference` describes the first sign of nondeterminism. It is null if none was found.
 */
export interface Determinism {
  difference: string | null;
}

/** One of the course's scenarios, with its `text` changed so that the peers run a given node. */
export interface NodeScenario {
  name: string;
  text: string;
}

/**
 * The current grade of a student's Python node or C++ folder, with advice on what to fix.
 *
 * Attributes:
 *     source: The name of the student's code, for messages.
 *     seed: The seed of all runs.
 *     next: The defect to fix next, or None if there is nothing to fix.
 *     scenario: The name of the scenario that shows this defect. It is empty if there is none, as
 *         for a build error.
 *     warnings: Warnings of the compiler or a memory checker about the student's code. They are
 *         shown before the advice.
 *     confirmation: The result of running C++ with the course's own driver. It is None for a
 *         Python node.
 *     subject: Whose code was graded, and its version.
 */
export interface Standing {
  source: string;
  seed: number;
  scenarios: readonly ScenarioPoints[];
  next: Cause | null;
  scenario: string;
  warnings: readonly Cause[];
  confirmation: Confirmation | null;
  subject: Subject | null;
}

/**
 * A lesson in which the learner writes a node in several steps.
 *
 * Attributes:
 *     node: The name of the skeleton node, and of the learner's file without `.py`.
 *     outlook: Suggestions for what to try after the last step.
 */
export interface Exercise {
  name: string;
  title: string;
  summary: string;
  minutes: number;
  node: string;
  outlook: string;
  steps: readonly ExerciseStep[];
}

/**
 * The result of testing a learner's node against one step of an exercise.
 *
 * Attributes:
 *     reason: Why the step failed or, if it passed, how many runs were checked.
 *     conf: The scenario of the run that failed, or of the first run if the step passed.
 *     tick: The number of completed ticks at which that run shows the result.
 *     key: The key of the operation that got a wrong answer, if any.
 *     operation: The number of that operation.
 *     brief: A shorter form of `reason` if it quotes an exception, otherwise "".
 */
export interface StepResult {
  passed: boolean;
  reason: string;
  conf: string;
  tick: number;
  key: string | null;
  operation: number | null;
  brief: string;
}

/**
 * The progress of a job that grades programs: `done` of `total` programs are graded.
 *
 * When the job has finished, `book` and `exports` hold the grades, and `grading` is the id of
 * their `LogGrading`. That equals `job`, unless the upload continues a class. The grades are not
 * final while `omitted` has corrections from earlier uploads of the class.
 */
export interface ProgramGrading {
  job: string;
  state: GradingState;
  done: number;
  total: number;
  error: string | null;
  book: GradeBook | null;
  exports: readonly PlatformTable[];
  omitted: readonly Correction[];
  grading: string;
}

/**
 * A run started. This is the first event, and has the inputs needed to repeat the run.
 *
 * Attributes:
 *     scenario: The text of the `.conf` file.
 *     engine: The version of the simulation's rules.
 *     peers_log: Whether the peers' own code writes the dbg.log lines about members and results.
 *         These lines arrive as `PeerLogged` events.
 */
export interface RunStarted {
  event: "RunStarted";
  tick: number;
  name: string;
  scenario: string;
  seed: number;
  peers: number;
  ticks: number;
  engine: string;
  peers_log?: boolean;
}

/**
 * An action, such as a client operation or a crash, took effect.
 *
 * `injected` is true if a user added the action during the run, and false if it is in the
 * scenario. In JSON, the field `line` has the action as text, such as `AT 120 FAIL 3`.
 */
export interface ActionApplied {
  event: "ActionApplied";
  tick: number;
  line: string;
  injected: boolean;
}

/** An action could not take effect, for the one-sentence `reason`. The run continues. */
export interface ActionRejected {
  event: "ActionRejected";
  tick: number;
  line: string;
  reason: string;
}

/**
 * A peer started.
 *
 * Attributes:
 *     starts_group: Whether the peer is the first member, and so sends no join request.
 *     keeps_store: Whether the peer restarted with the keys on its disk. `CopyStored` events list
 *         these keys.
 */
export interface PeerStarted {
  event: "PeerStarted";
  tick: number;
  peer: number;
  starts_group: boolean;
  keeps_store: boolean;
}

/**
 * A peer crashed and lost its memory.
 *
 * Attributes:
 *     group_failure: Whether the crash belongs to the course's test in which half of the peers
 *         crash at once. dbg.log spells such crashes differently.
 *     within: Where the crash interrupted the peer's code, or None if no code was running.
 */
export interface PeerFailed {
  event: "PeerFailed";
  tick: number;
  peer: number;
  group_failure: boolean;
  within?: Interruption | null;
}

/** A peer began to leave the group. It hands over its keys before it stops. */
export interface PeerLeaving {
  event: "PeerLeaving";
  tick: number;
  peer: number;
}

/** A leaving peer has stopped. */
export interface PeerLeft {
  event: "PeerLeft";
  tick: number;
  peer: number;
}

/** `observers[i]` added `members[i]` to its member list. */
export interface MembersJoined {
  event: "MembersJoined";
  tick: number;
  observers: readonly number[];
  members: readonly number[];
}

/**
 * Peers began to suspect that members have failed: `observers[i]` suspects `members[i]`.
 *
 * With the built-in protocols, this happens after more than T_FAIL ticks without a heartbeat.
 */
export interface MembersSuspected {
  event: "MembersSuspected";
  tick: number;
  observers: readonly number[];
  members: readonly number[];
}

/** `observers[i]` stopped suspecting `members[i]`, because a newer heartbeat arrived. */
export interface MembersTrusted {
  event: "MembersTrusted";
  tick: number;
  observers: readonly number[];
  members: readonly number[];
}

/**
 * Peers removed members from their member lists: `observers[i]` removed `members[i]`.
 *
 * With the built-in protocols, the member has left or was silent for more than T_CLEANUP ticks.
 */
export interface MembersRemoved {
  event: "MembersRemoved";
  tick: number;
  observers: readonly number[];
  members: readonly number[];
}

/**
 * A fault is active from this tick on.
 *
 * `live` lists the members that are running at that moment. A random partition splits these peers.
 * In JSON, the field `line` has the fault as a line of a scenario.
 */
export interface FaultBegan {
  event: "FaultBegan";
  tick: number;
  line: string;
  live: readonly number[];
}

/** A fault, reported by `FaultBegan`, is no longer active from this tick on. */
export interface FaultEnded {
  event: "FaultEnded";
  tick: number;
  line: string;
}

/**
 * A fault took effect for the first time: it affected a message, or a skewed clock was read.
 *
 * Recordings omit this event, so that earlier releases can still read them.
 */
export interface FaultStruck {
  event: "FaultStruck";
  tick: number;
  line: string;
}

/**
 * The messages that one layer (membership or store) sent in this tick, in sending order.
 *
 * Item i of each list, except `copies`, describes message i.
 *
 * Attributes:
 *     fates: The delivery outcome: 0 arrives without extra delay, 1 is lost by chance, 2 is cut
 *         off, and 3 is held back.
 *     arrivals: The tick of arrival, or 0 for never. If it is -1, the tick is not known yet, and a
 *         later `MessagesReleased` reports the arrival.
 *     keys: The keys that the message is about. Empty in the membership layer.
 *     transactions: The number of the message's client operation, or 0 for none. Empty in the
 *         membership layer.
 *     copies: For each duplicate that a fault made, the index of the original message. The
 *         duplicates are the last messages in the other lists.
 */
export interface MessagesSent {
  event: "MessagesSent";
  tick: number;
  layer: "membership" | "store";
  kinds: readonly string[];
  sources: readonly number[];
  targets: readonly number[];
  fates: readonly number[];
  arrivals: readonly number[];
  keys: readonly (readonly string[])[];
  transactions: readonly number[];
  copies: readonly number[];
}

/** Peers that run a `Program` sent `count` bytes in this tick, including lost packets. */
export interface BytesSent {
  event: "BytesSent";
  tick: number;
  count: number;
}

/**
 * Messages reached peers that do not run in this tick, such as paused peers, and wait there.
 *
 * Message i was sent in tick `ticks[i]`, and has the index `numbers[i]` in that tick's
 * `MessagesSent`. If the receiver crashes meanwhile, the message is dropped without an event.
 */
export interface MessagesHeld {
  event: "MessagesHeld";
  tick: number;
  layer: "membership" | "store";
  ticks: readonly number[];
  numbers: readonly number[];
}

/**
 * Messages that were held back for an unknown time have arrived.
 *
 * Message i was sent in tick `ticks[i]`, and has the index `numbers[i]` in that tick's
 * `MessagesSent`.
 */
export interface MessagesReleased {
  event: "MessagesReleased";
  tick: number;
  layer: "membership" | "store";
  ticks: readonly number[];
  numbers: readonly number[];
}

/**
 * How many messages each peer sent and received in this tick, in one layer.
 *
 * The `layer` is membership or store. `sent[i]` and `received[i]` belong to peer i + 1.
 */
export interface MessagesCounted {
  event: "MessagesCounted";
  tick: number;
  layer: "membership" | "store";
  sent: readonly number[];
  received: readonly number[];
}

/**
 * A tick ended. This is the tick's last event, and has its total message counts.
 *
 * The counts cover both membership and store messages. As in the course's C++ program, `sent` does
 * not include the `lost` messages.
 */
export interface TickEnded {
  event: "TickEnded";
  tick: number;
  sent: number;
  received: number;
  lost: number;
}

/**
 * A client sent an operation to the peer `coordinator`.
 *
 * Attributes:
 *     transaction: The number of the operation, counted from 1 over the whole run.
 *     value: The value to write. For a read or delete of a course test, the expected value. It is
 *         None for an operation that a user's `Workload` defines.
 *     operands: Any further arguments on the operation's scenario line.
 *     request: For an operation of a `Workload`, its text, such as `write x 3`. The answer will be
 *         in `OperationEnded`, as JSON.
 *     reads: Whether this is a read-only operation of a `Workload`.
 *     is_uncounted: Whether a user added the operation to a course test that has no operation of
 *         this kind on this key. Its lines in dbg.log are then marked, and are not graded.
 */
export interface OperationStarted {
  event: "OperationStarted";
  tick: number;
  transaction: number;
  kind: string;
  key: string;
  value: string | null;
  coordinator: number;
  replicas: readonly number[];
  quorum: number;
  operands?: readonly string[];
  request?: string;
  reads?: boolean;
  is_uncounted?: boolean;
}

/**
 * A replica carried out its part of a client operation (`ok` is true), or refused it.
 *
 * A replica may first refuse a write and later carry it out. This happens if its own copy of the
 * key forbids the write, but a newer copy on another replica allows it.
 */
export interface ReplicaAnswered {
  event: "ReplicaAnswered";
  tick: number;
  transaction: number;
  kind: string;
  key: string;
  value: string | null;
  peer: number;
  ok: boolean;
}

/**
 * A client operation ended. Operations that are still pending at the end of a run get no event.
 *
 * For the built-in store, the `outcome` means:
 *
 * - success: A quorum holds the copy that was written or read.
 * - failure: The key's state forbids the operation, as in a create of an existing key. The
 *   client's value was not written.
 * - timeout: Too few replicas answered in time, so a write may or may not take effect.
 * - lost: The coordinator went down, so the client gets no answer.
 *
 * Attributes:
 *     accepted: The number of replicas that confirmed the write, or allowed the operation.
 *     answered: The number of replicas that replied in the last round of messages.
 *     logged: For a student's C++, why a logged result counts as a timeout. `fail` means that the
 *         code logged "fail" although the key's state allowed the operation. `unclear` means that
 *         we cannot tell whether the logged result is right.
 */
export interface OperationEnded {
  event: "OperationEnded";
  tick: number;
  transaction: number;
  kind: string;
  key: string;
  value: string | null;
  coordinator: number;
  outcome: Outcome;
  accepted: number;
  answered: number;
  logged?: "" | "fail" | "unclear";
}

/**
 * `peer` stored a version of `key`. A `value` of None marks the key as deleted (a tombstone).
 *
 * `cause` says why the version was stored. For example, "write" is a client's write, and "disk"
 * means that the peer restarted with this version on its disk.
 */
export interface CopyStored {
  event: "CopyStored";
  tick: number;
  peer: number;
  key: string;
  value: string | null;
  version: readonly [number, number, number];
  cause: "disk" | "repair" | "stabilisation" | "write";
}

/** `peer` dropped its copy of `key`, for example because the key has moved to other replicas. */
export interface CopyDropped {
  event: "CopyDropped";
  tick: number;
  peer: number;
  key: string;
}

/**
 * `peer` began or stopped waiting for other peers, or waits for different peers than before.
 *
 * While it waits, the peer cannot serve some of its keys. Waits that end by themselves within
 * T_CLEANUP ticks are not reported.
 *
 * Attributes:
 *     awaited: The peers that it waits for. If this is empty, the wait is over.
 *     reason: `outage` if the whole group was down, so the awaited peers may have newer data.
 *         `hand-over` if the awaited peers have yet to send their copies of the keys.
 *     wiped: The members that restarted with empty disks, and so cannot supply the missing data.
 */
export interface WaitChanged {
  event: "WaitChanged";
  tick: number;
  peer: number;
  awaited: readonly number[];
  reason: "hand-over" | "outage";
  wiped?: readonly number[];
}

/**
 * These `attributes` of a user's node got new values.
 *
 * A container is reported by its size. For example, a list `log` appears as `len(log)`.
 */
export interface NodeChanged {
  event: "NodeChanged";
  tick: number;
  peer: number;
  attributes: Readonly<Record<string, string | number | boolean | null>>;
}

/**
 * A user's node called `say` to describe what it is doing.
 *
 * For a `Program`, Ringscope also uses this event to report notable things that it has observed.
 *
 * Attributes:
 *     observed: The kind of observation, such as `cut` for a truncated datagram. Empty for `say`.
 *     place: The `file:line` of the observation, if any.
 */
export interface NodeSaid {
  event: "NodeSaid";
  tick: number;
  peer: number;
  text: string;
  observed?: string;
  place?: string;
}

/** A user's code printed a line. Runs in the dashboard report this, but other runs may not. */
export interface NodePrinted {
  event: "NodePrinted";
  tick: number;
  peer: number;
  text: string;
}

/** A student's C++ on `peer` wrote a line to dbg.log, and gave `address` as its source. */
export interface PeerLogged {
  event: "PeerLogged";
  tick: number;
  peer: number;
  address: string;
  text: string;
}

/**
 * A `handler` of a user's node raised `error`. Usually its peer crashes in this tick.
 *
 * Attributes:
 *     handled: The message or client operation that the handler was called for, if any.
 *     callers: For a student's C++, the calls that led to `line`, innermost first.
 *     is_endless: Whether the C++ was stopped in an endless loop.
 *     peer_goes_on: Whether the error ended only one thread of a `Program`. In that case,
 *         `handler` names the thread.
 *     limit: The resource limit that the code exceeded, if any. The run is then stopped, and each
 *         running peer gets this event.
 */
export interface NodeFailed {
  event: "NodeFailed";
  tick: number;
  peer: number;
  file: string;
  line: number;
  handler: string;
  handled: string;
  error: string;
  callers?: readonly Caller[];
  is_endless?: boolean;
  peer_goes_on?: boolean;
  limit?: "log" | "memory" | "messages" | "time" | null;
}

/** An `invariant` of a user's node was false for the first time, or raised `error`. */
export interface InvariantViolated {
  event: "InvariantViolated";
  tick: number;
  invariant: string;
  error: string;
}

/**
 * A liveness condition (`eventually`) of a user's node became true or false, or raised `error`.
 *
 * `number` is the index of the condition, from 0.
 */
export interface EventuallyChanged {
  event: "EventuallyChanged";
  tick: number;
  number: number;
  is_true: boolean;
  error: string;
}

/**
 * A description of the user's code that all peers of a run execute.
 *
 * Attributes:
 *     reference: Identifies this version of the code, as `name@digest`.
 *     operations: The kinds of client operations that the node handles.
 *     messages: The kinds of messages that the node handles.
 *     uses_ring: Whether the node places keys on the ring.
 *     lists: Who keeps the member lists: the `node`, a built-in `protocol`, or null for nobody.
 *     gossip: The kinds of the node's messages that belong to the membership layer.
 *     source: The file or folder of the code.
 *     title: The display name of the code.
 *     shows_variables: Whether its variables can be read before and after each handler.
 *     writes_log: Whether it writes the dbg.log lines about members and results itself.
 *     tick_ms: Milliseconds per tick if the code is a program that uses sockets, else null.
 *     can_be_graded: Whether any of the course's scenarios apply to the node.
 *     has_steps: Whether a peer can be crashed in the middle of a handler.
 *     ring_size: The number of positions in its `RingLayout`, or null if it has no layout.
 */
export interface NodeInfo {
  name: string;
  reference: string;
  operations: readonly string[];
  messages: readonly string[];
  uses_ring: boolean;
  lists: "node" | "protocol" | null;
  workload: WorkloadInfo | null;
  language: string;
  gossip: readonly string[];
  source: string;
  title: string;
  shows_variables: boolean;
  writes_log: boolean;
  tick_ms: number | null;
  can_be_graded: boolean;
  uses_disk: boolean;
  has_steps: boolean;
  ring_size: number | null;
}

/**
 * A fault or client operation in structured form, so that clients need not parse its line.
 *
 * Attributes:
 *     verb: The words that its line begins with, such as `FAIL` or `PARTITION HALVES`.
 *     peers: The peers that it names.
 *     words: What the action did, such as "crashed peer 3".
 *     deed: `words` without the peers at its end, such as "crashed". It may be empty.
 *     text: Its line without the tick.
 *     until: The tick at which a lasting fault ends by itself, if any.
 *     is_fault: True for a fault, and false for a client operation.
 */
export interface ActionInfo {
  tick: number;
  verb: string;
  peers: readonly number[];
  words: string;
  deed: string;
  text: string;
  until: number | null;
  is_fault: boolean;
}

/**
 * An assumption of some of the course's checks, which a fault or an operation can make untrue.
 *
 * Attributes:
 *     text: The assumption, such as "expects exactly one crash".
 *     verbs: The first words of the lines that can make it untrue, such as `FAIL` or `READ`.
 *     checks: The ids of the checks.
 *     is_certain: Whether every such fault makes it untrue. Otherwise that depends on the peers
 *         and messages that the fault affects.
 *     outlasts_test: Whether a fault matters even after the check has passed.
 *     keys: For operations, the keys on which they matter. If it is empty, any key may matter.
 */
export interface Premise {
  text: string;
  verbs: readonly string[];
  checks: readonly string[];
  is_certain: boolean;
  outlasts_test: boolean;
  keys: readonly string[];
}

/**
 * The code that the peers ran.
 *
 * Attributes:
 *     kind: Whose code it is. An `example` is a node that comes with Ringscope.
 *     name: The file, folder or class. For the built-in store, it is the value of `STORE`.
 *     reference: The exact version as `name@digest`, or null for the built-in store.
 *     text: All of this in words, such as "your file store.py (store@6c1f0a93be27)".
 *     membership: The built-in protocol that did the code's share of MP1, if any.
 */
export interface Subject {
  kind: "built-in" | "example" | "user";
  name: string;
  reference: string | null;
  text: string;
  membership: string | null;
}

/**
 * The checks of one assignment in the official order, with their total and maximum points.
 *
 * `total` is a whole number unless the course staff have adjusted it.
 */
export interface Section {
  total: number;
  max: number;
  checks: readonly Check[];
}

/**
 * The result of a finished run. As a condition, it is true only if the run has passed.
 *
 * Attributes:
 *     outcome: The result. "undecided" is shown as "Not decided".
 *     summary: The result and its cause in one line.
 *     check: The first failed check, or else the first undecided one. Null if the run passed. If a
 *         limit has stopped C++, it is the check that says so.
 *     of_properties: The outcome if every property has to hold, and the points do not count.
 *     fault_tolerance: Whether the peers have survived the faults of the run.
 *     tolerance: The evidence for `fault_tolerance`. It is null in a grade that an older release
 *         stored, if the run cannot be repeated.
 *     answers: The result as the shell, the notebook and the page show it. Any further entries
 *         are details on the faults, and on the points or guarantees.
 *     subject: The code that ran. It is null in a grade that an older release stored, if the run
 *         cannot be repeated.
 *     cause: Why the run has this outcome. It is null in a grade that an older release stored.
 *     inapplicable: The names of the guarantees that do not apply, because the faults have removed
 *         what they assume, or a limit has stopped C++. It is null in a grade that an older
 *         release stored.
 */
export interface RunVerdict {
  outcome: "failed" | "passed" | "undecided";
  summary: string;
  check: Check | null;
  of_properties: "failed" | "passed" | "undecided";
  fault_tolerance: "beyond_limits" | "broken" | "survived" | "unchecked";
  tolerance: ToleranceReport | null;
  answers: readonly ResultLine[];
  subject: Subject | null;
  cause: "bug" | "build" | "code" | "course" | "data" | "excused" | "guarantee" | "lists" | "missed-harm" | "no-evidence" | "no-fault" | "points" | "survived" | "too-early" | "unconfirmed" | "unreadable" | "wrong-answer" | null;
  inapplicable: readonly string[] | null;
}

/**
 * Whether the peers have survived the faults of a run so far, with the evidence.
 *
 * Attributes:
 *     headline: The result in a few words, such as "Survived your crash of peer 9".
 *     evidence: What the result is based on, as text that follows `headline` after a colon.
 *     limit: The name of the limit that the faults exceeded, such as "no-quorum", or "".
 *     guarantee: The name of the property that is violated or undecided, or "".
 *     tick: The tick of the violation or the harm, if there is one.
 *     key: The key concerned, if any.
 *     transaction: The operation concerned, if any.
 *     exempt: The names of the violated properties that do not apply under these faults.
 *     is_recovering: Whether the result is "unchecked" because recovery is not over.
 *     keys: The counts of the latest audit. It is null before the first audit, and without keys.
 *     blame: Whether the user's faults have caused the harm: "added", "other", "uncertain" or "".
 *     restored: How many lost or unanswered keys a restart has brought back.
 *     faults: The answers for the faults that the user has added, in order of time.
 *     misread: The damaged keys of the latest audit that `History.damage` does not list.
 *     ending: All harm and all doubts. It is null before the end of the run.
 */
export interface ToleranceReport {
  result: "beyond_limits" | "broken" | "survived" | "unchecked";
  headline: string;
  evidence: string;
  limit: string;
  guarantee: string;
  tick: number | null;
  key: string | null;
  transaction: number | null;
  exempt: readonly string[];
  is_recovering: boolean;
  keys: KeyCounts | null;
  blame: "" | "added" | "other" | "uncertain";
  restored: number;
  faults: readonly FaultAnswer[];
  misread: readonly MisreadKey[];
  ending: Ending | null;
}

/**
 * A node or scenario on the server's disk, which the server reloads whenever it is saved.
 *
 * `source` and `tests` are only set for a node that was passed to the server directly, and not as
 * part of a folder of nodes.
 *
 * Attributes:
 *     name: The name of its scenario in the library.
 *     node: For a node, the `NODE` value of the last version that could be loaded.
 *     version: Identifies the last content that could be loaded.
 *     error: Why the current content cannot be loaded, or null if it can.
 *     source: How to refer to the code in messages, such as `my-mp2/`.
 *     tests: The names of the course's scenarios that grade the node.
 *     line: The line of this file that caused `error`, if known.
 *     refusal: Why Ringscope cannot simulate this C++, or "". The course's driver still grades it.
 */
export interface ServedFile {
  file: string;
  name: string;
  node: string | null;
  version: string;
  error: string | null;
  source: string;
  tests: readonly string[];
  line: number | null;
  refusal: string;
}

/**
 * A class whose grades the server keeps until they are deleted.
 *
 * Attributes:
 *     id: The id of its `LogGrading`. Anyone who knows it can read all the grades.
 *     name: The name of the uploaded file or folder, or "" if it is not known.
 *     students: The number of students who submitted work.
 *     bytes: The space that its grades and logs take on the server.
 */
export interface StoredClass {
  id: string;
  created: string;
  name: string;
  assignments: readonly ("mp1" | "mp2")[];
  students: number;
  corrections: number;
  bytes: number;
}

/**
 * How far the server has compiled the simulation.
 *
 * Attributes:
 *     kernel: The number of the function that is being compiled, or 0 before the first.
 *     kernels: The number of all functions, or 0 if it is not known yet.
 *     max_peers: Runs with more peers wait until the simulation is compiled.
 */
export interface CompileProgress {
  kernel: number;
  kernels: number;
  max_peers: number;
}

/** An error in a `.conf`. `line` counts from 1, and is null if the whole file is affected. */
export interface ConfProblem {
  line: number | null;
  message: string;
}

/**
 * A constant of a node that a scenario can set. Values are written as in a `.conf`.
 *
 * Attributes:
 *     value: The value in this scenario.
 *     default: The value in the node's class.
 *     meaning: The comment next to the constant in the node's code.
 *     choices: The allowed words. The list is empty if the value is not restricted to a list.
 */
export interface NodeSetting {
  name: string;
  kind: "flag" | "number" | "word";
  value: string;
  default: string;
  meaning: string;
  choices: readonly string[];
}

/**
 * One input field of the dashboard's form for a fault.
 *
 * The form builds a scenario line from its fields, in order. Each field adds its keyword `before`
 * and its value, as in `UNTIL 200`. An empty `optional` field adds nothing. The fields `FROM` and
 * `TO` must be filled in together or not at all, and so must `BETWEEN` and `AND`.
 *
 * `kind` decides what may be entered:
 *
 * - `peer`, `newcomer`: the number of an existing peer, or of a peer that joins.
 * - `receivers`: peer numbers and ranges, such as `1,4-6`.
 * - `peers`: the same, or ALL or OTHERS.
 * - `groups`: several lists of peer numbers and ranges, separated by `|`.
 * - `probability`: a number from 0 to 1.
 * - `ticks`, `offset`: a number of ticks. An offset may be negative.
 * - `range`: a number of ticks, or a range such as `1-4`.
 * - `until`, `key`, `count`, `message`: a tick, a key, a number, or a kind of message.
 */
export interface FaultField {
  name: string;
  kind: FieldKind;
  label: string;
  before: string;
  example: string;
  optional: boolean;
}

/**
 * One step of a lesson: the run advances to `tick`, then the text and question are shown.
 *
 * Attributes:
 *     tick: The number of completed ticks at this step.
 *     text: Paragraphs that may contain `*emphasis*` and code between backticks.
 *     question: A question that the learner must answer before the next step.
 *     chapter: The title of the chapter that begins here, or "".
 *     since: The tick from which the run is animated up to `tick`, or null for no animation.
 *     asked: For each highlighted client operation, its messages and the replicas' answers.
 *     hunt: The text of a scenario in which the learner must find a failure before the question.
 *     wrong: Whether the step shows a wrong answer or a mistake, and is coloured as a failure.
 *     suggest: Actions, such as `FAIL 3`, that the learner can try in a copy of the run.
 *     values: The copies of the highlighted key, as (peer, value) pairs.
 *     offers: The button label for each line of `suggest`.
 *     carrier: If the step shows one peer adding another to its member list, the message that
 *         caused this. It is known only for users' code.
 *     warnings: Warnings for the author, such as about highlights that have no effect.
 */
export interface LessonStep {
  tick: number;
  text: string;
  highlights: readonly Highlight[];
  question: QuizQuestion | null;
  chapter: string;
  since: number | null;
  asked: readonly OperationTrace[];
  hunt: string | null;
  wrong: boolean;
  suggest: readonly string[];
  values: readonly (readonly [number, string])[];
  offers: readonly string[];
  carrier: Carrier | null;
  warnings: readonly string[];
}

/** The content of a lesson file. `scenario` is a scenario's text, or a shipped one's name. */
export interface LessonSource {
  title: string;
  summary: string;
  minutes: number;
  scenario: string;
  steps: readonly StepSource[];
  seed: number | null;
  form: "story" | "workbench";
}

/**
 * The number of votes for each choice of a question.
 *
 * `scene` is the index of the scene in the lesson that asks the question.
 */
export interface PollResult {
  scene: number;
  poll: Poll;
  votes: readonly number[];
}

/**
 * A multiple-choice question of a lecture.
 *
 * Attributes:
 *     number: The index of the question in the lecture, from 0.
 *     ask: The text of the question.
 *     right: The index of the correct choice, or null until the answer is revealed.
 */
export interface Poll {
  number: number;
  ask: string;
  choices: readonly string[];
  right: number | null;
}

/**
 * An operation whose outcome or value differs between runs `a` and `b`.
 *
 * If only one run has the operation, the other field is None.
 */
export interface OperationDifference {
  a: OperationView | null;
  b: OperationView | null;
}

/** A graded check whose points differ between runs `a` and `b`. `most` is its maximum. */
export interface CheckDifference {
  section: string;
  check: string;
  a: number;
  b: number;
  most: number;
}

/**
 * A notable event on the dashboard's timeline, such as a crash or a failed operation.
 *
 * `text` is a sentence for people. Programs should use the other fields instead of parsing it.
 *
 * Attributes:
 *     peer: The peer that the mark is about, if any.
 *     why: The query string for `/why` that explains the mark, or an empty string.
 *     by: The peer that suspects or removes `peer`.
 *     count: The number of peers or operations that share the mark.
 *     key: The key of the operation that the mark is about, or that violates a property.
 *     transaction: The number of that operation.
 *     detail: A value that depends on `kind`, such as "read" for an operation, the name of a
 *         violated property, a fault's keyword, a new role, or the handler that raised.
 *     injected: Whether a user crashed, started or removed the peer during the run.
 *     brief: A shorter sentence if `text` quotes an exception or gives advice, else empty.
 *     file: The file in which a user's code raised an exception.
 *     line: The line number in that file.
 */
export interface Mark {
  tick: number;
  lane: Lane;
  peer: number | null;
  text: string;
  why: string;
  kind: MarkKind;
  by: number | null;
  count: number;
  key: string | null;
  transaction: number | null;
  detail: string;
  injected: boolean;
  brief: string;
  file: string;
  line: number;
}

/**
 * A scenario setting, or the seed, that differs between runs `a` and `b`.
 *
 * `name` is spelled as in a `.conf` file.
 */
export interface SettingDifference {
  name: string;
  a: string;
  b: string;
}

/** The value of a measure in runs `a` and `b`. None means that there was nothing to measure. */
export interface NumberDifference {
  name: string;
  a: number | null;
  b: number | null;
}

/**
 * The `inGroup`, `heartbeat` and `memberList` of a C++ peer's `Member`, and its `hashTable`.
 *
 * `members` and `table` have at most 200 entries. `member_count` and `key_count` are the totals.
 */
export interface PeerVariables {
  in_group: boolean;
  heartbeat: number;
  members: readonly ListEntry[];
  member_count: number;
  table: readonly (readonly [string, string])[];
  key_count: number;
}

/** One run of an experiment: the `values` of the varied settings, the seed, and the measures. */
export interface MeasuredRun {
  values: Readonly<Record<string, string>>;
  seed: number;
  numbers: Readonly<Record<string, number | null>>;
}

/**
 * The grade for one seed, with a section for each assignment (MP1 and MP2).
 *
 * Attributes:
 *     properties: Checks that give no points but count for the verdict, such as linearizability.
 *         Their `passed` is None if the run ended before they were decided.
 *     unchecked: The ids of those checks that did not apply to the run. The verdict ignores them.
 *     unchanged: The descriptions of the user's invariants that prove nothing, because the state
 *         they read never changed.
 *     tolerance: Whether the peers survived, by the name of each scenario with its own faults.
 *     subjects: The code that ran. It is empty in a grade that an older release stored.
 *     changed_scenarios: The scenarios that have the name of one of the course's, but other
 *         settings.
 *     replaced_scenarios: The scenarios that an upload has replaced on the server.
 *     facts: What was measured in each run, except in a test of the course without any finding.
 */
export interface Report {
  seed: number;
  mp1: Section;
  mp2: Section;
  properties: readonly Check[];
  unchecked: readonly string[];
  unchanged: readonly string[];
  tolerance: Readonly<Record<string, ToleranceReport>>;
  subjects: readonly Subject[];
  changed_scenarios: readonly string[];
  replaced_scenarios: readonly string[];
  facts: readonly RunFacts[];
}

/**
 * The result of a run or a grading, or one of its details.
 *
 * Attributes:
 *     label: What a detail is about. It is empty for the result itself.
 *     headline: A few words without a full stop. Those of the result begin with "Passed",
 *         "Failed" or "Not decided".
 *     detail: The cause or the evidence.
 *     parts: Further lines, such as the answer for each added fault, and the tested code.
 *     brief: The headline without the points, for a page that shows them elsewhere. It is empty
 *         if `headline` has no points.
 *     advice: Whether the code has to change, and what to do next. It is empty for a detail, and
 *         for the result of unchanged tests, whose `detail` has everything.
 */
export interface ResultLine {
  label: "" | "Course points" | "Faults" | "Guarantees";
  headline: string;
  detail: string;
  parts: readonly string[];
  brief: string;
  advice: string;
}

/**
 * What the students of a class must submit, and how it is graded.
 *
 * Attributes:
 *     work: Whether programs are run, or submitted logs are graded.
 *     kinds: The graded assignments. It is empty if they are not known yet.
 *     maxima: The full marks of each of `kinds`. They follow from the edition and the tests.
 *     skeleton: The name of the folder or archive with the starter code, or "" if there is none.
 *     tests: The name of the file with the course's own tests, or "" if there is none.
 *     logs: Whether logs count in place of a program. None means that staff have not decided.
 *     changed: The names of the settings that differ from earlier uploads of this class.
 *     edition: The edition of the course's grading scripts that is used. Like `count` and
 *         `has_staff_mp1`, it is None if it does not apply, or if an older release stored these
 *         settings.
 *     script_edition: The edition of the skeleton's grading script, or None if it is not known.
 *     count: Which run of a program determines the points.
 *     has_staff_mp1: Whether staff supplied their own MP1 to run the students' stores with.
 */
export interface AssignmentSettings {
  work: "logs" | "programs";
  kinds: readonly ("mp1" | "mp2")[];
  maxima: Readonly<Record<string, number>>;
  skeleton: string;
  tests: string;
  attempt: "best" | "last";
  language: "any" | "auto" | "cpp" | "python";
  logs: boolean | null;
  changed: readonly string[];
  edition: "2014" | "2014-first" | "2015" | "2015-accuracy" | "2023" | null;
  script_edition: "2014" | "2014-first" | "2015" | "2015-accuracy" | "2023" | null;
  count: "best" | "median" | "worst" | null;
  has_staff_mp1: boolean | null;
}

/**
 * The grade for the logs of one submission.
 *
 * Attributes:
 *     path: The name of the submission.
 *     kind: The assignment. It may be null if there is an `error`.
 *     official, strict: The result under each rubric, or null if that rubric was not requested.
 *     notes: Additional information for the reader.
 *     error: Why the logs could not be graded, or null.
 *     page: The id of a result page that shows only this student's grades.
 *     missing: The scenarios for which there is no log.
 *     to_mend: For each rubric, the distinct causes of lost points.
 *     uncorrected: The original grade, if the final grade differs. The first note says why.
 *     needs_scenario: Whether the error is that the log's scenario is unknown.
 *     maximum: The full marks of the whole assignment, or 0 if unknown.
 *     verdict: An extra pass or fail result, such as a correction by staff, or null.
 *     files: Each submitted file, with its role or the reason why it was not used.
 */
export interface LogSetGrade {
  path: string;
  kind: "mp1" | "mp2" | null;
  official: Section | null;
  strict: Section | null;
  notes: readonly string[];
  error: string | null;
  logs: readonly LogOf[];
  page: string | null;
  missing: readonly string[];
  to_mend: Readonly<Record<string, readonly ToMend[]>>;
  uncorrected: LogSetGrade | null;
  needs_scenario: boolean;
  maximum: number;
  verdict: Check | null;
  files: readonly FileUse[];
}

/**
 * A description of what importing the grade table into Canvas or Moodle would do.
 *
 * Attributes:
 *     form: The name of the format, "canvas" or "moodle".
 *     assignments: The assignments whose points are in the table.
 *     columns: The title of the column for each assignment.
 *     choices: The Canvas columns on the roster, from which staff can choose.
 *     changes: The existing grades that an import would replace.
 *     remarks: Other things that staff should know before the import.
 *     problem: The reason why the table cannot be written, or "".
 *     maxima: The platform's full marks for each column, if known. Points are scaled to them.
 *     doubts: Questions for staff to decide, which do not prevent writing the table.
 *     kept: The grades that were changed on the platform, and that the table leaves out.
 */
export interface PlatformTable {
  form: string;
  platform: string;
  assignments: readonly ("mp1" | "mp2")[];
  columns: Readonly<Record<string, string>>;
  choices: readonly string[];
  changes: readonly GradeChange[];
  remarks: readonly string[];
  problem: string;
  maxima: Readonly<Record<string, number>>;
  doubts: readonly string[];
  kept: readonly GradeChange[];
}

/**
 * The points of a class and the staff's decisions, from which final grades are computed.
 *
 * `maxima` holds the full marks of each assignment for which the class is graded. `settings` are
 * those that the grading began with. Releases up to 0.12 did not store them. `shared_logs` has the
 * names of students whose logs are identical. `memory` comes from the class's earlier gradings.
 */
export interface MarkSheet {
  marks: readonly PersonMark[];
  maxima: Readonly<Record<string, number>>;
  roster: Roster | null;
  choices: StaffChoices;
  inventory: Inventory;
  settings: AssignmentSettings | null;
  shared_logs: readonly (readonly string[])[];
  memory: GradingMemory;
}

/**
 * A decision by staff that overrides a student's points.
 *
 * Attributes:
 *     student: The student's name, id, login or email address.
 *     points: The new points, or "excused" or "dropped". Points are on Ringscope's scale, usually
 *         out of 90, whatever the maximum on the learning platform is.
 *     assignment: If this is None, new points apply to the class's only assignment, and "excused"
 *         or "dropped" applies to all assignments.
 *     max: The full marks that `points` refer to, or None if that is not recorded yet.
 *     work: What the author of this correction has seen: "current", or the work and its points as
 *         in `3fa9c1d2:50`. Without it, a correction is for the last grading before its entry.
 */
export interface Correction {
  student: string;
  points: number | "dropped" | "excused";
  reason: string;
  assignment: "mp1" | "mp2" | null;
  max: number | null;
  work: readonly string[];
}

/**
 * The points that a student's work earned in an earlier grading and in the current one.
 *
 * `is_resubmitted` is true if the two gradings are known to be of different work.
 */
export interface ChangedGrade {
  student: string;
  assignment: "mp1" | "mp2";
  before: number;
  after: number;
  is_resubmitted: boolean;
}

/**
 * The work that a correction is for.
 *
 * Attributes:
 *     digests: Identify that work and the points that it earned. "none" means no submission. It
 *         is empty if nothing is known.
 *     is_unconfirmed: Whether the work or its points differ now, so that the grade is in doubt.
 *         To confirm the correction, send it again with `work` set to `["current"]`.
 *     is_replaced: Whether later corrections count for all of its grades.
 */
export interface CorrectedWork {
  digests: readonly string[];
  is_unconfirmed: boolean;
  is_replaced: boolean;
}

/**
 * A bug found by the failure search: a violation, and a small scenario that reproduces it.
 *
 * Attributes:
 *     broken: The violation.
 *     conf: The text of the scenario, with an explanation in comments.
 *     run: The run id.
 *     key: The key that the clients use, or "" unless they use exactly one.
 *     schedule: The number of the generated scenario in which the bug first appeared.
 *     faults: The kind of faults that this scenario was generated with, such as "crash".
 *     actions: The lines of the timeline.
 *     needs: The faults that the bug seems to need, as names of assumptions such as "loss".
 *     advice: Notes on what the peers may not be designed for, and how to declare that. If the
 *         scenario is not fully simplified, the reason is given instead.
 *     summary: A shorter form of `conf`. It names the cause without the steps that led to it.
 *     is_repeatable: False if the violation did not occur again when the run was repeated.
 */
export interface Finding {
  broken: Violation;
  conf: string;
  run: string;
  key: string;
  schedule: number;
  faults: string;
  actions: readonly string[];
  needs: readonly string[];
  advice: readonly string[];
  summary: string;
  is_repeatable: boolean;
}

/**
 * An assumption that a node declares about its environment, such as that no message is lost.
 *
 * `text` describes the assumption. `is_dropped` is true if the failure search may violate it.
 */
export interface Assumption {
  name: string;
  text: string;
  is_dropped: boolean;
}

/**
 * How much of a node's protocol code the runs covered. All counts are 0 without its source.
 *
 * Attributes:
 *     lines: The number of lines on which a statement begins.
 *     reached_lines: How many of these lines were executed.
 *     conditions: The number of conditions. Each operand of `and` and `or` counts separately.
 *     varied_conditions: How many conditions were true at least once and false at least once.
 *     gaps: The code that was not covered, in source order.
 */
export interface CodeCoverage {
  lines: number;
  reached_lines: number;
  conditions: number;
  varied_conditions: number;
  gaps: readonly Gap[];
}

/**
 * A summary of one REST endpoint.
 *
 * Attributes:
 *     request: The HTTP method and the path.
 *     does: What the endpoint does, in one sentence.
 *     fields: The names of its query and body fields, separated by commas.
 *     group: The name of its group, which is a key of `groups` in the overview.
 */
export interface RequestInfo {
  request: string;
  does: string;
  fields: string;
  group: string;
}

/**
 * The actual state of one peer, and how the other peers see it.
 *
 * Attributes:
 *     position: The peer's first position on the ring, as a fraction of the circle in [0, 1).
 *     since: The tick in which the peer last started, crashed, began to leave, or left.
 *     copies: The number of keys that the peer stores, not counting deleted keys.
 *     known_by: The number of other running peers that have this peer in their member list.
 *     suspected_by: The number of other running peers that suspect this peer.
 *     pace: The number of ticks between two turns: normally 1, and 0 if the peer is paused.
 */
export interface PeerView {
  peer: number;
  state: PeerState;
  position: number;
  since: number;
  copies: number;
  known_by: number;
  suspected_by: number;
  pace: number;
}

/**
 * One key, with the peers that should store it and the peers that do.
 *
 * Attributes:
 *     replicas: The live members that should store the key, primary first.
 *     holders: The running peers that have the newest version.
 *     stale: The running peers that have an older version.
 *     stale_values: The value that each peer in `stale` has, or None for a deletion. The list is
 *         empty if the values are unknown.
 */
export interface KeyView {
  key: string;
  position: number;
  value: string;
  replicas: readonly number[];
  holders: readonly number[];
  stale: readonly number[];
  stale_values: readonly (string | null)[];
}

/**
 * The messages sent in the snapshot's last tick, as parallel lists like in `MessagesSent`.
 *
 * Attributes:
 *     fates: The delivery outcome of each message.
 *     every: Only every n-th membership message is listed, where n is this value. All store
 *         messages are listed.
 *     membership: The number of membership messages in the lists. They come first.
 */
export interface MessageView {
  kinds: readonly string[];
  sources: readonly number[];
  targets: readonly number[];
  fates: readonly number[];
  every: number;
  membership: number;
}

/**
 * An active fault, as the dashboard shows it.
 *
 * Attributes:
 *     line: The timeline line that began the fault.
 *     title: The name of the fault in the dashboard's palette.
 *     says: A sentence that describes what the fault does.
 *     label: A very short text for the size of the fault, such as "30 %".
 *     does: The kind of effect, which decides how the fault is drawn.
 *     peers: The peers that the fault affects directly.
 *     links: The network links whose messages the fault affects in this tick.
 *     since: The tick in which the fault began.
 *     until: The first tick in which the fault is over, or null if it has no scheduled end.
 *     ends: The timeline line that would end the fault, without its tick.
 */
export interface FaultView {
  line: string;
  title: string;
  says: string;
  label: string;
  does: FaultImpact;
  peers: readonly number[];
  links: readonly LinkGroup[];
  since: number;
  until: number | null;
  ends: string;
}

/**
 * How the dashboard draws one peer of a user's node. The node's `_look_` method can set this.
 *
 * Attributes:
 *     label: The lines of text beside the peer, or null if the node has no `_look_` method.
 *     arc: The timer to draw as an arc around the peer.
 *     timers: The timers that are due first.
 *     row: The peer's row in the table beside the ring, if the node defines one.
 *     lists: The contents of the node's first few list attributes, each as a table row.
 *     error: The location and message of an exception, if drawing has failed.
 *     pointers: The peers that this one refers to, such as its successor, each with a label.
 */
export interface LookView {
  label?: readonly string[] | null;
  color?: "blue" | "brown" | "gray" | "green" | "orange" | "pink" | "purple" | "red" | "teal" | null;
  arrows?: readonly number[];
  arc?: TimerView | null;
  timers?: readonly TimerView[];
  row?: RowView | null;
  lists?: readonly RowView[];
  error?: string;
  pointers?: Readonly<Record<string, string>>;
}

/**
 * A background message that brings a replica of `key` up to date.
 *
 * It goes from a peer that has the newest version to a replica that does not, and is not part of a
 * client operation.
 */
export interface Repair {
  key: string;
  source: number;
  target: number;
}

/**
 * The current state of a client operation. `ended` and `outcome` are null while it runs.
 *
 * Attributes:
 *     value: The value written or read. If there is a `request`, it is the answer as JSON.
 *     answers: Whether each replica could carry out the operation, even if it sent no reply.
 *     request: The request line of a workload's operation, such as `write x 3`, else empty.
 *     reads: Whether this is a workload's operation that changes nothing.
 *     logged: For a timeout, what a student's C++ logged instead of a valid answer.
 *     path: The operation's first 200 messages, if the user's code declares a ring layout.
 *     replies: Each replica's first reply. Its `target` is 0 if it went to the client. The field
 *         is left out if replies were not tracked, as in the replay of a log or a very large
 *         batch.
 *     tallies: The states of the replies after each tick in which they changed. The field is left
 *         out if it is unknown whether the replies arrived.
 */
export interface OperationView {
  transaction: number;
  kind: string;
  key: string;
  value: string | null;
  coordinator: number;
  replicas: readonly number[];
  quorum: number;
  started: number;
  answers: readonly ReplicaAnswer[];
  ended: number | null;
  outcome: Outcome | null;
  operands?: readonly string[];
  request?: string;
  reads?: boolean;
  logged?: "" | "fail" | "unclear";
  path?: readonly Hop[];
  replies?: readonly Hop[] | null;
  tallies?: readonly ReplyTally[] | null;
}

/**
 * Counts per tick, as lists of equal length. The first entry of each is for tick `start`.
 *
 * Attributes:
 *     sent: The messages sent, including the lost ones.
 *     live: The members that are up.
 *     listed: The entries about other members in the lists of all live members.
 *     suspected: How many of those entries are suspected.
 *     copies: The copies of keys at live peers.
 *     missing: The copies that are needed to give each existing key `REPLICAS` copies, or one per
 *         member if there are fewer members.
 */
export interface Series {
  start: number;
  sent: readonly number[];
  received: readonly number[];
  lost: readonly number[];
  live: readonly number[];
  listed: readonly number[];
  suspected: readonly number[];
  copies: readonly number[];
  missing: readonly number[];
}

/**
 * A new verdict on a property, which is valid once `tick` ticks have been run.
 *
 * Attributes:
 *     standing: The status of the property: "holds", "open" (undecided) or "violated".
 *     text: A sentence that gives the reason.
 *     key: The key in the store that is affected, if any.
 *     cures: Suggested fixes, if the store is waiting for peers.
 *     kind: The type of the problem, or empty if there is none.
 *     peers: The peers that the verdict is about.
 *     transaction: The number of the operation that the verdict is about.
 *     claim: The user's invariant or liveness condition that is false.
 *     place: The `file:line` of an exception.
 *     brief: A short version of `text`, without exception details or advice. It may be empty.
 *     advice: What the user can do, for example `cures` or `needed_timeout` as a sentence.
 *     checked: How many cases, such as keys or answers, were checked. Null if not counted.
 *     needed_timeout: The `OPERATION_TIMEOUT` to set, if operations had too little time.
 *     unchanged: The user's invariants that are untested, as the variables in them never changed.
 *     deadline: The tick by which an undecided property must hold again, or null for no limit.
 */
export interface PropertyChange {
  tick: number;
  name: string;
  standing: PropertyStatus;
  text: string;
  key: string | null;
  cures: readonly Cure[];
  kind: VerdictKind;
  peers: readonly number[];
  transaction: number | null;
  claim: string;
  place: string;
  brief: string;
  advice: string;
  checked: number | null;
  needed_timeout: number | null;
  unchanged: readonly string[];
  deadline: number | null;
}

/**
 * The new value of a node's attribute, valid from the end of `tick`.
 *
 * When a peer crashes or leaves, each of its attributes changes to null.
 */
export interface AttributeChange {
  tick: number;
  peer: number;
  name: string;
  value: string | number | boolean | null;
}

/** A line that `peer` printed in `tick`, or a note from Ringscope if `peer` is null. */
export interface PrintedLine {
  tick: number;
  peer: number | null;
  text: string;
}

/**
 * A change in the keys that have one kind of damage, at the end of `tick`.
 *
 * If only `total` has changed, both `added` and `restored` are empty.
 *
 * Attributes:
 *     added: The keys that now have this damage.
 *     restored: The keys that no longer have it.
 *     positions: The position of each added key on the ring, from 0 to 1.
 *     count: The number of keys with this damage after the change.
 *     total: The number of keys with a confirmed write, including the deleted ones.
 *     holders: For each added key that is "unheld", the peers that have stopped with a copy since
 *         the key was last stored.
 */
export interface DamageChange {
  tick: number;
  kind: "returned" | "unheld" | "wrong";
  added: readonly string[];
  restored: readonly string[];
  positions: readonly number[];
  count: number;
  total: number;
  holders: readonly (readonly number[])[];
}

/**
 * The ticks in which one fault was active.
 *
 * A crash lasts until no live peer lists the crashed peer, or until the peer restarts. A leave
 * lasts until the peer has stopped. A restart, a join and a forget end in the tick in which they
 * begin. A line that crashes several peers has one period for each peer. A churn has a period,
 * and so has each of its crashes, but its restarts have none.
 *
 * Attributes:
 *     number: The index in the list of all periods of the run, which is sorted by `began`.
 *     kind: "lasting" stands for all faults that can be healed, such as a partition or a pause.
 *     peer: The affected peer, or None if the fault is not about a single peer.
 *     is_added: Whether a user added the fault, by injecting it or by writing it into a course
 *         test or a shipped scenario. The crashes of a churn belong to whoever added the churn.
 *     ended: The tick in which the fault ended, or None while it is active.
 *     ending: Why it ended, or "" while it is active. "replaced" means by a later fault, and
 *         "crashed" means by the crash of `peer`. A peer that was "removed" is still down.
 *     suspected: For a crash, the first of its ticks in which a live peer suspected `peer`.
 *     verb: For a lasting fault, the words that its line begins with, such as `PARTITION HALVES`.
 *     text: For a lasting fault, a clause that describes it, such as "peer 6 is paused".
 */
export interface FaultPeriod {
  number: number;
  kind: "crash" | "forget" | "join" | "lasting" | "leave" | "restart";
  peer: number | null;
  is_added: boolean;
  began: number;
  ended: number | null;
  ending: "" | "crashed" | "over" | "removed" | "replaced" | "restarted";
  suspected: number | null;
  verb: string;
  text: string;
}

/**
 * The verdict on whether the operations on one key are linearizable.
 *
 * Attributes:
 *     operations: The number of operations.
 *     standing: The status. It is "open" if the check is too expensive, or no answer was checked.
 *     since: The tick in which the check found the first wrong answer, or gave up. Otherwise null.
 *     misplaced: The operations that the first wrong answer contradicts, then its own operation.
 *     order: Operation numbers in a sequential order that explains the correct answers.
 *     wrong: The numbers of the operations with a wrong answer, at most 25. For a key of the
 *         built-in store with more than 100 operations, only the first is listed.
 *     checked: The number of checked answers, or null after a wrong answer or a stopped check.
 */
export interface KeyVerdict {
  key: string;
  operations: number;
  standing: PropertyStatus;
  text: string;
  since: number | null;
  misplaced: readonly number[];
  order: readonly number[];
  wrong: readonly number[];
  checked: number | null;
}

/**
 * A period in which a fault was active, or a peer was down, leaving or joining.
 *
 * Attributes:
 *     title: A short label, such as "peer 3 is down".
 *     says: A longer description, as a clause.
 *     does: The kind of effect, which decides how the period is drawn.
 *     peer: The affected peer, if any. It is null for a network fault.
 *     since: The first tick of the period.
 *     until: The tick after the last one, or null while the period lasts.
 */
export interface Disturbance {
  title: string;
  says: string;
  does: FaultImpact;
  peer: number | null;
  since: number;
  until: number | null;
}

/** A change in a member list: in `tick`, `observer` suspects, trusts or removes `member`. */
export interface MembershipChange {
  tick: number;
  observer: number;
  member: number;
  how: "removes" | "suspects" | "trusts";
}

/**
 * One step of an explanation: something that happened, or failed to happen, in a tick.
 *
 * Attributes:
 *     peers: The peers that the step is about. May be empty.
 *     part: The role of the step: `root` (a root cause), `cause` (an intermediate event),
 *         `missing` (something that should have happened) or `effect` (the thing explained).
 *     messages: The messages that the step is about, at most the first 50.
 *     fact: The content of `text` as structured data.
 *     suspect: The handler and line where a user's code did something unusual, or else empty. It
 *         is a good location to check first, but need not be the faulty line.
 *     importance: The short form of an explanation always shows an `essential` step, shows a
 *         `normal` step if there is space, and never shows a `detail`.
 */
export interface ExplanationStep {
  tick: number;
  peers: readonly number[];
  part: "cause" | "effect" | "missing" | "root";
  text: string;
  messages: readonly MessageRef[];
  fact: FaultActive | FaultOver | PeersChanged | LineApplied | NoFaultYet | IncidentOrigin | OperationOtherwise | OperationsUnchanged | PropertyOtherwise | ViolatedAnyway | ListOtherwise | CheckOtherwise | MaybeLuck | WithMoreTime | WithDisks | StillInForce | LongOver | CauseUnknown | FailsAnyway | ClientAsked | ClientGot | WrongResult | CoordinatorLost | NeverWritten | KeyInTheWay | KeyHolders | CopiesChanged | CopiesNow | NoCopySent | CopiesRestored | RoundBegan | ReplicasReplied | ReplicasDown | RoundHindered | ReplicasSilent | RepliesUseless | RoundTally | RefusalDecided | NoTimeLeft | OperationSlow | WriteState | ReplicasEmpty | StoreWaits | WriteStored | WriteMissed | WriteLost | HoldersUnlisted | CopyObtained | CopyRepaired | DecidedEarly | LastHeartbeat | NoHeartbeat | MemberSilent | MemberDetected | DetectionJudged | LastNews | NoNews | ListChanged | ListState | ListSeen | MembersNoticed | MessageCarried | MessageMoved | MessageHindered | TargetDown | TargetReacted | ListUpdated | ReplyDecided | MessagesMissed | HandlerRan | StepsOmitted | TrailEnded | PeerAnswered | NoResult | ReplicasLogged | PeerWaits | ValuesHeld | PeerPrinted | SystemObserved | PropertyViolated | CheckJudged | OperationBehind | LogLine | CheckOutgrown | DefectFound | null;
  suspect: string;
  importance: "detail" | "essential" | "normal";
}

/**
 * States that a lasting fault, such as message loss or a partition, began in this tick.
 *
 * Attributes:
 *     line: The scenario line of the fault.
 *     says: A clause that describes what the fault does.
 *     deed: The fault as a user's action, to follow "you", such as `split the network`.
 *     named: The numbers of the peers that appear in the text of `deed`, if any.
 */
export interface FaultActive {
  kind: "fault-active";
  tick: number;
  peers: readonly number[];
  line: string;
  says: string;
  deed: string;
  named: readonly number[];
}

/** A lasting fault ended. */
export interface FaultOver {
  kind: "fault-over";
  tick: number;
  peers: readonly number[];
  fault: FaultActive;
}

/**
 * Peers started, crashed or left.
 *
 * Attributes:
 *     line: The scenario line that caused this, if any.
 *     handler: The handler that raised an exception, if that caused the crash.
 *     error: The location and text of that exception.
 *     lost_disk: Whether the peers restarted without their old disks.
 *     replicas_of: The key, if the line crashes the replicas of a key.
 *     is_injected: Whether the user added the line during the run.
 *     within: For a crash in the middle of a handler, where it happened.
 *     is_killed: Whether only the processes ended, so that their machines still respond.
 */
export interface PeersChanged {
  kind: "peers-changed";
  tick: number;
  peers: readonly number[];
  change: "crashed" | "joined" | "leaving" | "left" | "returned" | "started";
  line: string;
  handler: string;
  error: string;
  lost_disk: boolean;
  replicas_of: string;
  is_injected: boolean;
  within: Interruption | null;
  is_killed: boolean;
}

/**
 * States that the run applied a one-off action, such as a client operation.
 *
 * Crashes, starts and lasting faults have their own classes. `line` is the action as a scenario
 * line, and `deed` is the action in words, such as `sent READ x`.
 */
export interface LineApplied {
  kind: "line-applied";
  tick: number;
  peers: readonly number[];
  line: string;
  is_operation: boolean;
  deed: string;
}

/** Up to this tick no fault was active, and no peer crashed or left. */
export interface NoFaultYet {
  kind: "no-fault-yet";
  tick: number;
  peers: readonly number[];
}

/**
 * Says where the crashes, starts or network faults of this tick came from.
 *
 * Attributes:
 *     injected: The actions that the user added during the run.
 *     written: The actions that are written in the scenario.
 *     of_test: The actions that the course's test generates.
 *     by: The kind of origin. It is "lines" for the actions above, "code" for an exception in the
 *         peers' code, and "settings" for the scenario's settings.
 */
export interface IncidentOrigin {
  kind: "incident-origin";
  tick: number;
  peers: readonly number[];
  injected: readonly string[];
  written: readonly string[];
  of_test: readonly string[];
  by: "code" | "lines" | "settings";
  deeds: Readonly<Record<string, string>>;
}

/**
 * Without the scenario `lines`, the operation would have ended in `tick` with `outcome`.
 *
 * Attributes:
 *     got: Its result in that run, as displayed. Only set if the actual result was wrong.
 *     is_right: Whether the result in that run is known to be correct.
 *     took: Its duration in that run, in ticks. Only set if the actual operation was slow.
 */
export interface OperationOtherwise {
  kind: "operation-otherwise";
  tick: number;
  peers: readonly number[];
  lines: readonly string[];
  transaction: number;
  outcome: Outcome;
  got: string;
  is_right: boolean;
  took: number | null;
  deeds: Readonly<Record<string, string>>;
}

/**
 * States which client operations end differently if the actions in `lines` are left out.
 *
 * `others` has their numbers, and is empty if nothing changes. Only operations up to `tick` count.
 */
export interface OperationsUnchanged {
  kind: "operations-unchanged";
  tick: number;
  peers: readonly number[];
  lines: readonly string[];
  others: readonly number[];
}

/**
 * Without the scenario `lines`, the property `name` is not violated up to `tick`.
 *
 * `is_end` is true if `tick` is the last tick of the run.
 */
export interface PropertyOtherwise {
  kind: "property-otherwise";
  tick: number;
  peers: readonly number[];
  lines: readonly string[];
  name: string;
  is_end: boolean;
  deeds: Readonly<Record<string, string>>;
}

/** The property `name` also fails in a run without faults. `lines` are the faults left out. */
export interface ViolatedAnyway {
  kind: "violated-anyway";
  tick: number;
  peers: readonly number[];
  lines: readonly string[];
  name: string;
}

/** States whether a peer would list `member` if the actions in `lines` were left out. */
export interface ListOtherwise {
  kind: "list-otherwise";
  tick: number;
  peers: readonly number[];
  member: number;
  is_listed: boolean;
  lines: readonly string[];
  deeds: Readonly<Record<string, string>>;
}

/** States that a failed grading check would pass if the actions in `lines` were left out. */
export interface CheckOtherwise {
  kind: "check-otherwise";
  tick: number;
  peers: readonly number[];
  lines: readonly string[];
  check: string;
  deeds: Readonly<Record<string, string>>;
}

/**
 * States that omitting any one action in `lines` avoids the problem, perhaps by coincidence.
 *
 * Attributes:
 *     has_roots: Whether the explanation also names definite causes.
 *     transaction: The operation that is being explained, or 0.
 *     name: The property that is being explained, or empty.
 *     peers: If a suspicion or removal is being explained, the peer that made it and its target.
 */
export interface MaybeLuck {
  kind: "maybe-luck";
  tick: number;
  peers: readonly number[];
  lines: readonly string[];
  has_roots: boolean;
  transaction: number;
  name: string;
}

/** With the timeout `longer` instead of `timeout`, the operation is answered in `took` ticks. */
export interface WithMoreTime {
  kind: "with-more-time";
  tick: number;
  peers: readonly number[];
  transaction: number;
  timeout: number;
  longer: number;
  took: number;
}

/**
 * If the restarts in `lines` kept their disks, the operation would end with `outcome`.
 *
 * `tick` is the tick in which it would end.
 */
export interface WithDisks {
  kind: "with-disks";
  tick: number;
  peers: readonly number[];
  lines: readonly string[];
  transaction: number;
  outcome: Outcome;
}

/** States that only some faults blamed for a timeout, those in `lines`, were still active. */
export interface StillInForce {
  kind: "still-in-force";
  tick: number;
  peers: readonly number[];
  lines: readonly string[];
  transaction: number;
}

/** States that the faults in `lines` caused a timeout, but had ended long before, by `tick`. */
export interface LongOver {
  kind: "long-over";
  tick: number;
  peers: readonly number[];
  lines: readonly string[];
}

/** The cause is not known, because the run has more than `most` actions to search through. */
export interface CauseUnknown {
  kind: "cause-unknown";
  tick: number;
  peers: readonly number[];
  most: number;
}

/**
 * States that the grading check `check` still fails if the actions in `lines` are left out.
 *
 * These are the scenario's `AT` lines and the actions that the user added during the run.
 */
export interface FailsAnyway {
  kind: "fails-anyway";
  tick: number;
  peers: readonly number[];
  lines: readonly string[];
  check: string;
}

/**
 * States that a client sent an operation to a peer.
 *
 * Attributes:
 *     request: The request as text, if the user defined this kind of operation.
 *     round: What the built-in store did first: "query" the `replicas` for their values, or
 *         "write" to them. It needed `quorum` replies. Empty for a user's code.
 */
export interface ClientAsked {
  kind: "client-asked";
  tick: number;
  peers: readonly number[];
  transaction: number;
  operation: string;
  key: string;
  request: string;
  round: "" | "query" | "write";
  replicas: readonly number[];
  quorum: number;
}

/**
 * States that a client's operation ended with this `outcome`.
 *
 * Attributes:
 *     got: The result as displayed, if it matters for the explanation.
 *     name: The request, such as `read x`. If it is set, the text names the operation.
 *     logged: For a timeout, what a student's C++ logged instead of a valid result.
 */
export interface ClientGot {
  kind: "client-got";
  tick: number;
  peers: readonly number[];
  transaction: number;
  outcome: Outcome;
  got: string;
  name: string;
  logged: "" | "fail" | "unclear";
}

/**
 * States that an operation returned a result that contradicts other operations.
 *
 * Attributes:
 *     asked: The request, as displayed.
 *     got: The result, as displayed.
 *     refusal: What a refusal of this operation says about the key, such as "does not exist".
 *     others: The transaction numbers of the contradicted operations.
 *     reason: The checker's description of the contradiction.
 *     after: The kind of a contradicted write, such as "update". It is the last one that was
 *         confirmed before this operation began. Empty if there is none.
 */
export interface WrongResult {
  kind: "wrong-result";
  tick: number;
  peers: readonly number[];
  transaction: number;
  asked: string;
  outcome: Outcome;
  got: string;
  refusal: string;
  others: readonly number[];
  reason: string;
  after: string;
}

/** The peer that received a client's operation crashed or left before it answered. */
export interface CoordinatorLost {
  kind: "coordinator-lost";
  tick: number;
  peers: readonly number[];
  transaction: number;
}

/** No peer had stored a value for `key` by this tick. */
export interface NeverWritten {
  kind: "never-written";
  tick: number;
  peers: readonly number[];
  key: string;
}

/**
 * An operation was refused because of the `state` of its key, for example "absent".
 *
 * `writer` and `operation` are the number and the kind of the operation that put the key into that
 * state, in `tick`. `writer` is 0 if that operation is not known.
 */
export interface KeyInTheWay {
  kind: "key-in-the-way";
  tick: number;
  peers: readonly number[];
  key: string;
  state: "absent" | "differs" | "exists";
  value: string | null;
  writer: number;
  operation: string;
}

/** The running peers that had a value for `key` when an operation began, grouped by value. */
export interface KeyHolders {
  kind: "key-holders";
  tick: number;
  peers: readonly number[];
  key: string;
  transaction: number;
  holders: Readonly<Record<string, readonly number[]>>;
}

/** Peers stored `value` for `key`, or dropped their copies. A None value is a tombstone. */
export interface CopiesChanged {
  kind: "copies-changed";
  tick: number;
  peers: readonly number[];
  key: string;
  value: string | null;
  is_dropped: boolean;
}

/**
 * After this tick, `peers` are the running peers that have the newest copy of `key`.
 *
 * `value` is the value of that copy. `lacking` lists the peers that should have it but do not.
 */
export interface CopiesNow {
  kind: "copies-now";
  tick: number;
  peers: readonly number[];
  key: string;
  value: string | null;
  lacking: readonly number[];
}

/** States that no message about `key` was sent to `peers` from tick `since` to `tick`. */
export interface NoCopySent {
  kind: "no-copy-sent";
  tick: number;
  peers: readonly number[];
  key: string;
  since: number;
}

/** From `tick` to `until`, stabilisation gave these peers a total of `count` copies. */
export interface CopiesRestored {
  kind: "copies-restored";
  tick: number;
  peers: readonly number[];
  until: number;
  count: number;
}

/** The coordinator began another round of an operation with `replicas`, for this `reason`. */
export interface RoundBegan {
  kind: "round-began";
  tick: number;
  peers: readonly number[];
  transaction: number;
  round: "query" | "repair" | "write";
  reason: "allowed" | "declined" | "newer-write" | "replicas" | "too-few-promises" | "unconfirmed";
  replicas: readonly number[];
}

/** Replicas replied to a query with their copy of `key`, or confirmed a written copy. */
export interface ReplicasReplied {
  kind: "replicas-replied";
  tick: number;
  peers: readonly number[];
  transaction: number;
  key: string;
  is_query: boolean;
  has_copy: boolean;
  value: string | null;
}

/**
 * The coordinator got no reply from `replicas`, because they were down.
 *
 * `went_later` is true if any of them went down after the operation had started.
 */
export interface ReplicasDown {
  kind: "replicas-down";
  tick: number;
  peers: readonly number[];
  transaction: number;
  replicas: readonly number[];
  went_later: boolean;
  t_cleanup: number;
}

/** States that an operation's requests to `replicas`, or their replies, were late or lost. */
export interface RoundHindered {
  kind: "round-hindered";
  tick: number;
  peers: readonly number[];
  transaction: number;
  replicas: readonly number[];
  what: "copy" | "query" | "reply";
  is_late: boolean;
  fates: Fates;
}

/** Replicas received a request but did not reply. If `at_first` is true, they replied later. */
export interface ReplicasSilent {
  kind: "replicas-silent";
  tick: number;
  peers: readonly number[];
  transaction: number;
  reasons: readonly NoReplyReason[];
  at_first: boolean;
}

/**
 * Replicas replied, but their replies did not count towards the quorum.
 *
 * If the reason is that they had a newer copy, `writer` is the operation that wrote that copy. It
 * is 0 if it does not apply or is not known.
 */
export interface RepliesUseless {
  kind: "replies-useless";
  tick: number;
  peers: readonly number[];
  transaction: number;
  why: "newer-copy" | "newer-query" | "replica-gone" | "disagreement";
  writer: number;
}

/**
 * How many replicas replied in the last round of an operation, compared with its quorum.
 *
 * Attributes:
 *     replied: The replicas whose replies counted. `peers` holds all replicas of the round.
 *     outcome: How the operation ended in `tick`, or None if it is still running.
 *     same: For a successful query round, how many replicas replied with the same copy.
 *     has_discarded: Whether other replies arrived that did not count.
 */
export interface RoundTally {
  kind: "round-tally";
  tick: number;
  peers: readonly number[];
  transaction: number;
  key: string;
  round: "query" | "repair" | "write";
  replied: readonly number[];
  quorum: number;
  outcome: Outcome | null;
  same: number;
  has_discarded: boolean;
}

/**
 * States that the store refused an operation, such as a read of a key that does not exist.
 *
 * `state` is what the replicas reported: the key is "absent", "exists" already, or "differs" from
 * the expected value. `writer` is the operation that caused this, or 0 if none is known.
 */
export interface RefusalDecided {
  kind: "refusal-decided";
  tick: number;
  peers: readonly number[];
  transaction: number;
  key: string;
  state: "absent" | "differs" | "exists";
  writer: number;
}

/**
 * States that an operation timed out because its last request to the replicas began too late.
 *
 * That was `took` ticks after the operation's start. `is_first_write` is true if the request was
 * the write that follows reading the replicas' values. Otherwise it was a retry.
 */
export interface NoTimeLeft {
  kind: "no-time-left";
  tick: number;
  peers: readonly number[];
  transaction: number;
  took: number;
  is_first_write: boolean;
}

/** An operation needed `took` ticks, which is more than the `usual` number. */
export interface OperationSlow {
  kind: "operation-slow";
  tick: number;
  peers: readonly number[];
  transaction: number;
  took: number;
  usual: number;
}

/**
 * Whether a write that did not succeed can still take effect, as of the tick it ended.
 *
 * `peers` are the peers that stored it.
 */
export interface WriteState {
  kind: "write-state";
  tick: number;
  peers: readonly number[];
  transaction: number;
  state: "in-flight" | "replaced" | "stored" | "unsent" | "unstored";
}

/**
 * Replicas had no copy of `key`, although it had been written.
 *
 * `holders` are the peers that did have a value. `started` is the tick in which the replicas
 * started with empty memory, if that was after the key was first stored.
 */
export interface ReplicasEmpty {
  kind: "replicas-empty";
  tick: number;
  peers: readonly number[];
  key: string;
  holders: readonly number[];
  started: number | null;
}

/**
 * States that the store does not answer because it is waiting for `peers`.
 *
 * `statement` describes the wait, and `advice` says how to end it. `goes_on` is the tick in which
 * the store stops waiting by itself, or None if it never does.
 */
export interface StoreWaits {
  kind: "store-waits";
  tick: number;
  peers: readonly number[];
  statement: string;
  advice: string;
  goes_on: number | null;
}

/**
 * States that `peers` stored the value that the operation `transaction` wrote.
 *
 * `quorums` is empty unless a later operation could miss the write because the quorums are too
 * small to overlap. It then holds the quorum sizes of the write and of that operation.
 */
export interface WriteStored {
  kind: "write-stored";
  tick: number;
  peers: readonly number[];
  transaction: number;
  key: string;
  value: string | null;
  quorums: readonly number[];
}

/**
 * States that the replicas in `peers` had not stored the write `transaction` by tick `until`.
 *
 * `tick` is the tick in which the write was sent. If `why` is "not-sent", `replicas` are the other
 * peers to which `coordinator` sent it instead.
 */
export interface WriteMissed {
  kind: "write-missed";
  tick: number;
  peers: readonly number[];
  transaction: number;
  key: string;
  value: string | null;
  until: number;
  why: "down" | "ignored" | "network" | "not-sent" | "not-yet";
  coordinator: number;
  replicas: readonly number[];
  fates: Fates | null;
}

/**
 * States that `peers` lost their copy of `key`, which had this `value`.
 *
 * If `how` is "higher" or "lower", a newer or older version overwrote it with the value `by`.
 */
export interface WriteLost {
  kind: "write-lost";
  tick: number;
  peers: readonly number[];
  key: string;
  value: string | null;
  how: "crashed" | "dropped" | "higher" | "left" | "lower";
  by: string | null;
}

/**
 * The coordinator's member list had none of the `holders`, the peers that had `value`.
 *
 * `down` lists the holders that had crashed and had the value only on their disks.
 */
export interface HoldersUnlisted {
  kind: "holders-unlisted";
  tick: number;
  peers: readonly number[];
  key: string;
  value: string | null;
  holders: readonly number[];
  down: readonly number[];
}

/**
 * Peers got `value` for `key` by a write, a repair or stabilisation, or from their disks.
 *
 * `source` is the peer that they copied it from, and `writer` is the operation that wrote it. Each
 * is 0 if it does not apply or is not known.
 */
export interface CopyObtained {
  kind: "copy-obtained";
  tick: number;
  peers: readonly number[];
  key: string;
  value: string | null;
  cause: "disk" | "repair" | "stabilisation" | "write";
  source: number;
  writer: number;
}

/**
 * States that a peer wrote an existing `value` of `key` again, with a new version (a repair).
 *
 * A repair makes a quorum hold the value. It can override a write that had reserved the key.
 *
 * Attributes:
 *     repairer: The number of the operation that needed the repair. None if a replica began it.
 *     promised_to: The number of the overridden write, or None if it is not known.
 *     promised_outcome: How that write had ended by then, or None if it had not ended.
 */
export interface CopyRepaired {
  kind: "copy-repaired";
  tick: number;
  peers: readonly number[];
  key: string;
  value: string | null;
  repairer: number | null;
  repairer_kind: string;
  promised_to: number | null;
  promised_kind: string;
  promised_outcome: Outcome | null;
}

/** The coordinator decided with fewer replies than a quorum. Only a buggy store does that. */
export interface DecidedEarly {
  kind: "decided-early";
  tick: number;
  peers: readonly number[];
  transaction: number;
  replies: number;
  quorum: number;
}

/** States when a peer last got a newer heartbeat of `member`, relayed by the peers `via`. */
export interface LastHeartbeat {
  kind: "last-heartbeat";
  tick: number;
  peers: readonly number[];
  member: number;
  via: readonly number[];
}

/**
 * States why peer `observer` got no newer heartbeat of peer `member`.
 *
 * `why` is one of:
 *
 * - `hindered`: messages to the observer were late or lost. `fates` counts them.
 * - `stopped`: the member did not increase its heartbeat.
 * - `unlisted`: the member did not list the observer.
 * - `far`: messages to peers that could have relayed it were late or lost. `fates` counts them.
 * - `all-shun`: all peers with a newer heartbeat suspected the observer or did not list it.
 * - `most-shun`: those peers suspected or did not list the observer at least half of the time.
 * - `chance`: the peers in `knowing` had a newer heartbeat, but randomly gossiped to others.
 */
export interface NoHeartbeat {
  kind: "no-heartbeat";
  tick: number;
  peers: readonly number[];
  observer: number;
  member: number;
  why: "all-shun" | "chance" | "far" | "hindered" | "most-shun" | "stopped" | "unlisted";
  fates: Fates | null;
  knowing: readonly number[];
  fanout: number;
}

/**
 * The observer got no newer heartbeat of `member` after tick `since`.
 *
 * `lines` are the scenario lines that caused this, if any.
 */
export interface MemberSilent {
  kind: "member-silent";
  tick: number;
  peers: readonly number[];
  member: number;
  since: number;
  lines: readonly string[];
  deeds: Readonly<Record<string, string>>;
}

/**
 * States that a peer suspected `member`, or removed it from its member list.
 *
 * Attributes:
 *     since: The tick of the last new heartbeat, if a built-in protocol timed the member out.
 *     limit: The timeout in ticks that the member exceeded, if that was the reason.
 *     trigger: For a user's code, what the peer was doing, such as `handled ping from peer 2`.
 *     place: For a user's code, the location of the line that did it.
 *     by_goodbye: Whether the member's goodbye message caused the removal.
 */
export interface MemberDetected {
  kind: "member-detected";
  tick: number;
  peers: readonly number[];
  verb: "remove" | "suspect";
  member: number;
  since: number | null;
  limit: number | null;
  trigger: string;
  place: string;
  by_goodbye: boolean;
}

/**
 * States whether a peer was right to suspect `member`, or to remove it from its member list.
 *
 * Attributes:
 *     down: The member's crash or leave. None if the member was up, so that the peer was wrong.
 *     is_cause: Whether that crash or leave caused the suspicion or removal.
 *     back: The tick of the member's recent restart, if it was up again.
 *     lines: The scenario lines to name as causes. Empty if the explanation names them elsewhere.
 *     stands_alone: Whether `text` names both peers and the tick, so that it needs no context.
 */
export interface DetectionJudged {
  kind: "detection-judged";
  tick: number;
  peers: readonly number[];
  verb: "remove" | "suspect";
  member: number;
  down: PeersChanged | null;
  is_cause: boolean;
  back: number | null;
  lines: readonly string[];
  deeds: Readonly<Record<string, string>>;
  stands_alone: boolean;
}

/**
 * The last sign of life of `member` that a peer received. Used if peers run a user's code.
 *
 * Attributes:
 *     sender: The sender of the message that the peer was handling, or 0 if there was none.
 *     entry: The new value of `members[member]`, if the peer updated that entry.
 *     message: Otherwise, the message that it received from the member, as displayed.
 */
export interface LastNews {
  kind: "last-news";
  tick: number;
  peers: readonly number[];
  member: number;
  sender: number;
  entry: string;
  message: string;
}

/** States that a peer handled no message from peer `member` from `tick` to tick `until`. */
export interface NoNews {
  kind: "no-news";
  tick: number;
  peers: readonly number[];
  member: number;
  until: number;
}

/**
 * The observer added `member` to its member list, or removed it.
 *
 * `again` is true if it had made the same change before. For a user's code, `trigger` says what
 * the observer was handling, and `place` is the location of the line that made the change.
 */
export interface ListChanged {
  kind: "list-changed";
  tick: number;
  peers: readonly number[];
  member: number;
  is_added: boolean;
  again: boolean;
  trigger: string;
  place: string;
}

/**
 * States whether a peer has `member` in its member list after this tick, and since when.
 *
 * Attributes:
 *     is_up: Whether the member is running.
 *     since: The tick of the last addition or removal. None if there was none since `started`.
 *     undid: The tick of a correct change that the last change wrongly reversed, or None. For
 *         example, a crashed member was removed at `undid` and added again at `since`.
 *     started: The tick in which the peer that keeps the list last started.
 */
export interface ListState {
  kind: "list-state";
  tick: number;
  peers: readonly number[];
  member: number;
  is_listed: boolean;
  is_up: boolean;
  since: number | null;
  undid: number | null;
  started: number;
}

/** Whether the observer has `member` in its member list after this tick. */
export interface ListSeen {
  kind: "list-seen";
  tick: number;
  peers: readonly number[];
  member: number;
  is_listed: boolean;
}

/** States that `peers` suspected, removed or added some of `members`, from `tick` to `until`. */
export interface MembersNoticed {
  kind: "members-noticed";
  tick: number;
  peers: readonly number[];
  how: "added" | "removed" | "suspected";
  members: readonly number[];
  until: number;
}

/**
 * Describes the content of a message that a peer sent to `target`.
 *
 * Attributes:
 *     message: The id of the message.
 *     name: The kind of the message.
 *     content: The content in words. The built-in store instead sets `keys`, the keys concerned.
 *         If it sent its copy of a key, `has_copy` is true and `value` is the copy's value.
 *     trigger: For a user's code, what the sender was doing, such as `handled ping from peer 2`.
 *     purpose: What a message of the store is for, if `name` does not say it.
 */
export interface MessageCarried {
  kind: "message-carried";
  tick: number;
  peers: readonly number[];
  message: string;
  name: string;
  target: number;
  transaction: number;
  content: string;
  trigger: string;
  purpose: "" | "query" | "repair" | "reply" | "settle" | "write";
  keys: readonly string[];
  has_copy: boolean;
  value: string | null;
}

/** The message with the id `message` reached this `stage` of its delivery, such as "sent". */
export interface MessageMoved {
  kind: "message-moved";
  tick: number;
  peers: readonly number[];
  message: string;
  stage: "arrived" | "in-flight" | "missing" | "sent" | "too-early" | "unhandled";
}

/**
 * The message with the id `message` was lost or delayed. `faults` are the known causes.
 *
 * `fate` is its delivery outcome in words, such as "cut off".
 */
export interface MessageHindered {
  kind: "message-hindered";
  tick: number;
  peers: readonly number[];
  message: string;
  fate: string;
  faults: readonly FaultActive[];
}

/**
 * The receiver of a message was down. `down` describes its crash or leave.
 *
 * `was_waiting` is true if the receiver went down while the message was waiting in its queue.
 */
export interface TargetDown {
  kind: "target-down";
  tick: number;
  peers: readonly number[];
  message: string;
  down: PeersChanged;
  was_waiting: boolean;
}

/**
 * States how a peer with a built-in protocol reacted to a message. `how` is a code for that.
 *
 * `other` is the next receiver of a forwarded message ("passed-on"), or its original sender
 * ("unwrapped"). For "in-term" it is the peer's term, a kind of epoch number. Otherwise it is 0.
 */
export interface TargetReacted {
  kind: "target-reacted";
  tick: number;
  peers: readonly number[];
  message: string;
  how: "began-writing" | "goodbye-free" | "goodbye-waits" | "handed-over" | "in-term" | "later-term" | "lists-differ" | "nothing" | "passed-on" | "refused-leaving" | "replied" | "still-waits" | "unwrapped" | "waits-no-more";
  other: number;
}

/** A message changed the entries for `members` in its receiver's member list. */
export interface ListUpdated {
  kind: "list-updated";
  tick: number;
  peers: readonly number[];
  how: "added" | "newer" | "removed" | "trusted";
  members: readonly number[];
}

/** The arrival of a replica's reply ended the operation `transaction` with this `outcome`. */
export interface ReplyDecided {
  kind: "reply-decided";
  tick: number;
  peers: readonly number[];
  transaction: number;
  outcome: Outcome;
}

/**
 * States that `count` messages from `sources` to `peers` were not handled by tick `until`.
 *
 * Attributes:
 *     names: The kinds of the messages.
 *     fate: Their delivery outcome in words, or "down" if the receivers were not running.
 *     lines: The scenario lines of the faults responsible.
 *     down: For "down", how and in which tick the receivers stopped. None if they had not started.
 *     transaction: The operation that they belong to, if it is not the operation being explained.
 *     meanwhile: True if they are not part of the operation being explained, but were sent during
 *         it.
 */
export interface MessagesMissed {
  kind: "messages-missed";
  tick: number;
  peers: readonly number[];
  sources: readonly number[];
  names: readonly string[];
  count: number;
  until: number;
  fate: string;
  lines: readonly string[];
  down: readonly [string, number] | null;
  transaction: number;
  meanwhile: boolean;
}

/**
 * States that each of `peers` ran a handler with the same trigger and the same effects.
 *
 * Attributes:
 *     changes: The changes to variables. After a restart, they are relative to the state before
 *         the crash.
 *     timers: The handlers for which the call set a timer. Left empty for most calls, for brevity.
 *     cancelled: The handlers whose timers the call cancelled. Also left empty for most calls.
 *     kept: Variables that help to understand the call, such as those that it tested. Each is a
 *         pair (name, value before the call).
 *     error: The location and text of the exception that the call raised, if any.
 *     is_complete: Whether all variables were compared, so that `changes` is complete.
 *     goes_on: Whether the exception ended only one thread of a program, and not the peer.
 *     unusual: Why the call is suspicious, if it is.
 */
export interface HandlerRan {
  kind: "handler-ran";
  tick: number;
  peers: readonly number[];
  trigger: Trigger;
  changes: readonly StateChange[];
  sendings: readonly Sending[];
  answers: readonly Answering[];
  timers: readonly string[];
  cancelled: readonly string[];
  kept: readonly (readonly [string, string])[];
  error: string;
  is_complete: boolean;
  goes_on: boolean;
  unusual: Unusual | null;
}

/** A placeholder for `count` steps, from `tick` to `until`, that are not shown. */
export interface StepsOmitted {
  kind: "steps-omitted";
  tick: number;
  peers: readonly number[];
  count: number;
  until: number;
}

/**
 * Names the handler call at which a failed attempt to add `member` to a member list stopped.
 *
 * It is found by following the join messages for a few hops. `trigger` says why the handler ran.
 */
export interface TrailEnded {
  kind: "trail-ended";
  tick: number;
  peers: readonly number[];
  member: number;
  trigger: Trigger;
  sent_nothing: boolean;
}

/**
 * States that a peer's handler ended a client's operation with `outcome`.
 *
 * `trigger` says why the handler ran. `helpers` lists peers known to have worked on it.
 */
export interface PeerAnswered {
  kind: "peer-answered";
  tick: number;
  peers: readonly number[];
  transaction: number;
  outcome: Outcome;
  trigger: Trigger;
  helpers: readonly number[];
}

/**
 * States that no peer had answered a client's operation by this tick.
 *
 * Attributes:
 *     no_answer: The words with which `text` begins. They depend on the kind of peer.
 *     is_over: Whether the operation timed out in this tick. Otherwise it is still running.
 *     last: The tick of the last handler call for the operation, if any. `peers` holds its peer.
 *     trigger: Why that last handler ran, for example because of a message.
 */
export interface NoResult {
  kind: "no-result";
  tick: number;
  peers: readonly number[];
  transaction: number;
  no_answer: string;
  is_over: boolean;
  last: number | null;
  trigger: Trigger | null;
  sent_nothing: boolean;
}

/**
 * What the replicas logged for an operation: success (`agreed`) or failure (`refused`).
 *
 * `lacking` lists the replicas in `refused` that had no copy of `key`. `silent` lists the replicas
 * that logged nothing.
 */
export interface ReplicasLogged {
  kind: "replicas-logged";
  tick: number;
  peers: readonly number[];
  transaction: number;
  key: string;
  agreed: readonly number[];
  refused: readonly number[];
  lacking: readonly number[];
  silent: readonly number[];
  quorum: number;
}

/**
 * A peer is stuck after this tick, waiting for a message or a timer.
 *
 * Attributes:
 *     timers: The names of the handlers that will run without a message: those with a timer set,
 *         and the handler `tick` if the peer has one.
 *     awaited: The peers that have not responded since this peer last sent them a message.
 *     name: The kind of that last message.
 *     since: The tick in which the peer sent that message.
 */
export interface PeerWaits {
  kind: "peer-waits";
  tick: number;
  peers: readonly number[];
  timers: readonly string[];
  awaited: readonly number[];
  name: string;
  since: number;
}

/**
 * The values that these peers hold after this tick.
 *
 * Attributes:
 *     values: The displayed values by variable or entry, such as `role` or `chosen['x']`. An
 *         element of a set has a key such as `3 in votes`, and an empty value.
 *     missing: The variables or entries that these peers do not have.
 *     at_crash: Whether these are the values that the peers held when they crashed.
 */
export interface ValuesHeld {
  kind: "values-held";
  tick: number;
  peers: readonly number[];
  values: Readonly<Record<string, string>>;
  missing: readonly string[];
  at_crash: boolean;
}

/** A peer printed these `lines` in this tick. `more` counts further lines that are not shown. */
export interface PeerPrinted {
  kind: "peer-printed";
  tick: number;
  peers: readonly number[];
  lines: readonly string[];
  more: number;
}

/**
 * The simulated operating system noticed something about a program, such as a cut datagram.
 *
 * `sentence` describes the observation, and `tick` is when it was first made.
 */
export interface SystemObserved {
  kind: "system-observed";
  tick: number;
  peers: readonly number[];
  sentence: string;
}

/**
 * The property `name` was violated.
 *
 * Attributes:
 *     statement: The text of the verdict. Empty if another fact already states it.
 *     how: The kind of violation, such as "lost-write".
 *     key: The key that shows the violation, if any.
 *     claim: The text of the author's invariant or liveness condition that is false, if any.
 *     place: The `file:line` of the exception, if there was one.
 */
export interface PropertyViolated {
  kind: "property-violated";
  tick: number;
  peers: readonly number[];
  name: string;
  statement: string;
  how: string;
  key: string;
  claim: string;
  place: string;
}

/**
 * The grader's `reason` for its verdict on a check.
 *
 * Attributes:
 *     lost: The points that were lost.
 *     needed: If the check failed because of an operation's outcome, that operation's kind, such
 *         as "read". Otherwise empty.
 *     has_to_fail: True if the test needs that operation to fail, and False if to succeed.
 */
export interface CheckJudged {
  kind: "check-judged";
  tick: number;
  peers: readonly number[];
  check: string;
  reason: string;
  lost: number;
  needed: string;
  has_to_fail: boolean;
}

/**
 * Names the client operation that a failed grading check is about.
 *
 * `asked` is its request as displayed, and `detail` says why it ended as it did.
 */
export interface OperationBehind {
  kind: "operation-behind";
  tick: number;
  peers: readonly number[];
  transaction: number;
  asked: string;
  detail: CoordinatorLost | WrongResult | NoResult | PeerAnswered | ReplicasLogged | NoTimeLeft | OperationSlow | RefusalDecided | RoundTally;
}

/** A line of dbg.log that the grader used as evidence, with its line `number`. */
export interface LogLine {
  kind: "log-line";
  tick: number;
  peers: readonly number[];
  number: number;
  content: string;
}

/**
 * States that a grading check failed because the course's test does not expect some actions.
 *
 * `lines` has these actions as scenario lines. The protocol seems correct, since the `properties`
 * hold so far. `how` says what was unexpected:
 *
 * - `joins`, `removals`: the log has different joins or removals than the test expects.
 * - `quorum`: an `operation` that should fail still had a quorum. `peers` are its new replicas.
 * - `count`: `peers` logged the `operation`, but the test expects `usual` replicas to log it.
 * - empty: something else in the log.
 */
export interface CheckOutgrown {
  kind: "check-outgrown";
  tick: number;
  peers: readonly number[];
  check: string;
  lines: readonly string[];
  properties: readonly string[];
  how: "" | "count" | "joins" | "quorum" | "removals";
  operation: string;
  usual: number;
}

/** A defect in the peers' code that the grader blames for a failed check, with `advice`. */
export interface DefectFound {
  kind: "defect-found";
  tick: number;
  peers: readonly number[];
  check: string;
  title: string;
  advice: string;
}

/**
 * The points that a student's code earned in one scenario.
 *
 * `text` is the text of the scenario, with which the run can be repeated on the same code.
 */
export interface ScenarioPoints {
  name: string;
  points: number;
  max: number;
  text: string;
}

/**
 * A defect in a student's program that cost points.
 *
 * Attributes:
 *     title: The defect in a few words. It is the same in all checks that the defect affects.
 *     finding: What the log shows, in sentences.
 *     reasons: The programming mistakes that could produce the finding. If there are several, the
 *         log fits each of them and the cause is uncertain. The list may be empty.
 *     line: The log line that shows the defect best.
 *     place: The line to change, as `file:line`. It is empty unless there is evidence for a line.
 *     tick: The tick in which the defect shows, if known.
 *     peer: The peer at which the defect shows, if known.
 *     id: A stable name for tools to use, since `title` may change. It is empty in older grades.
 *     task: The job of the function that usually contains this defect, such as "join".
 *     detector: The id of the analysis that found the defect. It is empty if none was needed, as
 *         for a crash.
 *     link: The step of a heartbeat or an operation that goes wrong, such as "sent" or "stored".
 *     function: The function that has the mistake or calls the code that has it, if known.
 *     shows_at: The `file:line` of code that is related to the finding. It may be correct code.
 *     key: The key of the operation that was followed to find the defect, if any.
 */
export interface Cause {
  title: string;
  finding: string;
  reasons: readonly string[];
  line: LogEvidence | null;
  kind: "" | "build" | "crash" | "start" | "stop" | "unseen-stop";
  place: string;
  tick: number | null;
  peer: number | null;
  id: string;
  task: "create" | "delete" | "join" | "read" | "receive" | "ring" | "serve" | "stabilise" | "tick" | "update" | null;
  detector: string;
  link: "answered" | "arrived" | "counted" | "joined" | "logged" | "raised" | "removed" | "repaired" | "sent" | "stored" | "timed-out" | null;
  function: string;
  shows_at: string;
  key: string;
}

/**
 * The result of running a C++ solution with the course's own `make` and `Application`.
 *
 * Attributes:
 *     state: "passed" or "failed" is the verdict. "pending" means that the points are still
 *         provisional. "unconfirmed" means that the runs were impossible, or that an obstacle to
 *         submission is suspected. The points are then those from Ringscope's simulator.
 *     summary: The result in sentences. It is empty while pending, or if there is nothing to add.
 *     done: The number of runs that have finished.
 *     total: The number of runs that are planned.
 *     notes: Further hints, for example that the student has changed a scenario file.
 *     live_runs_decide: Whether the live runs give the verdict. They do if the state is
 *         "unconfirmed" only because there were no official runs.
 *     limit: The limit of the sandbox that has prevented the official runs, if any. The result is
 *         then "Not decided", whatever the live runs show.
 */
export interface Confirmation {
  state: "failed" | "passed" | "pending" | "unconfirmed";
  summary: string;
  done: number;
  total: number;
  notes: readonly string[];
  live_runs_decide: boolean;
  limit: "memory" | "output" | "time" | null;
}

/**
 * One step of an exercise, with the tests that the learner's node must pass.
 *
 * Attributes:
 *     goal: A description of what the tests require.
 *     solution: The source of the methods to add or replace in order to pass the step.
 */
export interface ExerciseStep {
  title: string;
  text: string;
  goal: string;
  hint: string;
  tests: readonly StepTest[];
  solution: string;
}

/**
 * The grades of a batch of students' programs, from which all reports are written.
 *
 * Attributes:
 *     edition: The edition of the course's grading scripts that was used.
 *     runs: How many times each program was run.
 *     counted: Which of these runs determines the points.
 *     similar: Pairs of solutions by different students that share most of their code.
 *     inventory: The files and people that could not be matched, or None for a single submission.
 *     has_staff_mp1: Whether staff supplied their own MP1 to run the students' stores with.
 *     maxima: The full marks of each assignment. It is empty in books stored by release 0.11.
 *     settings: The assignment's settings. Releases up to 0.12 did not store them.
 *     digests: The content of each submission, by its name. Releases up to 0.13 stored none.
 *     memory: What the class's earlier gradings have shown and exported.
 *     notes, routine: Lines and sentences for staff that only the grading command knows.
 */
export interface GradeBook {
  edition: "2014" | "2014-first" | "2015" | "2015-accuracy" | "2023";
  runs: number;
  counted: "best" | "median" | "worst";
  grades: readonly ProgramGrade[];
  similar: readonly SimilarPair[];
  inventory: Inventory | null;
  roster: Roster | null;
  choices: StaffChoices;
  has_staff_mp1: boolean;
  maxima: Readonly<Record<string, number>>;
  settings: AssignmentSettings | null;
  digests: Readonly<Record<string, string>>;
  memory: GradingMemory;
  notes: readonly string[];
  routine: readonly string[];
}

/**
 * Describes a crash in the middle of a node's handler: what it had sent, and what it had not.
 *
 * Attributes:
 *     handler: The name of the interrupted handler.
 *     place: The `file:line` of the send or reply at which the peer crashed.
 *     kind: The kind of message that was being sent, or "" for a reply to a client.
 *     told: The peers to which the handler had already sent a message of `kind`.
 *     unsent: The kind of the first message that was not sent, or "". It may equal `kind`.
 *     untold: The peers to which the handler would have sent a message of the kind `unsent`.
 *     unwritten: The disk entries that the handler would have changed.
 */
export interface Interruption {
  handler: string;
  place: string;
  kind: string;
  told: readonly number[];
  unsent: string;
  untold: readonly number[];
  unwritten: readonly string[];
}

/** One frame of a stack trace: a line in a user's code that called another function. */
export interface Caller {
  file: string;
  line: number;
  function: string;
}

/**
 * The operations that clients send to a user's node, in place of the store's operations.
 *
 * Attributes:
 *     rule: What the workload requires of the answers.
 *     forms: The request formats that the node handles, such as `WRITE key value`.
 *     choices: For each operation, the allowed values of each word after the verb. An empty list
 *         means that the word is not restricted.
 */
export interface WorkloadInfo {
  name: string;
  rule: string;
  forms: readonly string[];
  choices: Readonly<Record<string, readonly (readonly string[])[]>>;
}

/**
 * The result of checking one grading rule.
 *
 * Attributes:
 *     id: A stable name, such as `read.3.1`.
 *     passed: Whether the check passed, or None if it is not decided.
 *     reason: A sentence that states what was expected and what was seen.
 *     tick: The tick that the result refers to, if any.
 *     explanation: Why the check failed. Every failed check of a submitted log or program has
 *         one. A check of a simulated run may have only its `reason`.
 *     expected_failures: The transaction numbers of the operations that this check expects to
 *         fail. They are filled in only when a run is shown with its operations.
 *     starts_at: The tick in which the check's test starts. Only the grade of a run that is
 *         shown tick by tick has this and the next three fields.
 *     result_at: The tick in which the test got its result, or None while it has none. Until
 *         then, `passed` can only be based on an added action, and may still change.
 *     closes_at: The last tick whose log lines count for the check.
 *     provisional: The result so far, if the test has ended but `passed` is still None.
 *     changed_premise: What the check assumes, if an added action has made that untrue. An
 *         example is "expects exactly one crash". The points still follow the course's rule.
 *     provisional_points: The points that the check gets if its provisional result stays.
 *     applies: Whether the check counts for the result. It does not if the run has not tested it,
 *         if an added action has changed its premise, or if the faults explain its failure.
 *     kind: What a check without points is about. It is empty in older grades.
 *     guarantee: The name of the property that the check is about, or "".
 *     owner: For a check without points, the id of its run. For a check of the code as a whole,
 *         such as its build, it is the code's `name@digest`. A check with points has the latter if
 *         it is lost with the course's driver, but not in the live run.
 */
export interface Check {
  id: string;
  title: string;
  points: number;
  max: number;
  passed: boolean | null;
  reason: string;
  evidence: readonly LogEvidence[];
  tick: number | null;
  explanation: LostPoints | null;
  expected_failures: readonly number[];
  starts_at: number | null;
  result_at: number | null;
  closes_at: number | null;
  provisional: boolean | null;
  changed_premise: string;
  provisional_points: number;
  applies: boolean;
  kind: "" | "build" | "code" | "guarantee" | "hand-in" | "survival";
  guarantee: string;
  owner: string;
}

/**
 * How many of the written keys were in each state when a copy of the run read them all.
 *
 * Attributes:
 *     intact: The reads gave the right answer. For a deleted key, that is a refusal.
 *     lost: The store said that the key does not exist.
 *     wrong: A read gave an old value, a value that nobody wrote, or another wrong answer.
 *     returned: The key was back after a delete.
 *     unanswered: No read got an answer.
 *     unchecked: The key could not be read, or the right answer is not known.
 */
export interface KeyCounts {
  intact: number;
  lost: number;
  wrong: number;
  returned: number;
  unanswered: number;
  unchecked: number;
}

/**
 * The answer for one added fault, or for several that overlap.
 *
 * The other fields have the same meaning as in `ToleranceReport`.
 *
 * Attributes:
 *     lines: The faults, as `AT` lines.
 *     began: The tick of the first fault.
 *     closed: The tick in which the answer became final, or null if it has not.
 *     name: The faults in a few words, such as "crash of peer 9". It is empty if none had effect.
 */
export interface FaultAnswer {
  result: "beyond_limits" | "broken" | "survived" | "unchecked";
  headline: string;
  evidence: string;
  limit: string;
  guarantee: string;
  tick: number | null;
  key: string | null;
  transaction: number | null;
  exempt: readonly string[];
  is_recovering: boolean;
  keys: KeyCounts | null;
  blame: "" | "added" | "other" | "uncertain";
  restored: number;
  lines: readonly string[];
  began: number;
  closed: number | null;
  name: string;
}

/**
 * A key for which an audit got a wrong answer, although its stored copies show no damage.
 *
 * Attributes:
 *     kind: The field of `KeyCounts` that counts the key.
 *     position: The key's position on the ring, from 0 to 1.
 *     tick: The last tick before the audit.
 */
export interface MisreadKey {
  key: string;
  kind: "lost" | "returned" | "wrong";
  position: number;
  tick: number;
}

/**
 * The harm and the doubts at the end of a run.
 *
 * Attributes:
 *     faults: The name of the faults that took effect, such as "your crash of peer 3", or "".
 *     harms: All harm. Bugs come first.
 *     doubts: The missing evidence, the main doubt first. Harm does not hide a doubt.
 *     evidence: What shows that the peers have recovered. It is empty if there is a doubt.
 */
export interface Ending {
  faults: string;
  harms: readonly FinalHarm[];
  doubts: readonly FinalDoubt[];
  evidence: string;
}

/**
 * Something that a lesson step points out on the page, such as a peer or a key.
 *
 * `what` names it. For example, peer 3 has the `kind` "peer" and the `what` "3".
 */
export interface Highlight {
  kind: "key" | "observer" | "operation" | "panel" | "peer" | "property" | "view";
  what: string;
}

/**
 * A multiple-choice question in a lesson. Exactly one choice is right.
 *
 * Attributes:
 *     ask: The text of the question.
 *     decided: How many ticks must have run before the answer is visible. It is omitted if the
 *         lesson's next step shows the answer, or if the question is not about what happens next.
 */
export interface QuizQuestion {
  ask: string;
  choices: readonly Choice[];
  decided?: number | null;
}

/**
 * The messages and replies of one client operation, for the dashboard to draw.
 *
 * An operation has one or more rounds of requests and replies. `messages` covers all rounds, and
 * the other fields describe the round that decided the outcome. Times are snapshot numbers:
 * snapshot n shows the state after tick n - 1.
 *
 * Attributes:
 *     answers: The replies that arrived in time. `ok` is false if the replica's copy did not allow
 *         the operation.
 *     since: The first snapshot of the deciding round.
 *     writes: Whether the deciding round was a write round.
 */
export interface OperationTrace {
  transaction: number;
  replicas: readonly number[];
  answers: readonly ReplicaAnswer[];
  since: number;
  writes: boolean;
  messages: readonly OperationMessage[];
}

/**
 * The message that caused peer `target` to add `member` to its member list.
 *
 * `kind` is the type of the message, and `source` is its sender.
 */
export interface Carrier {
  kind: string;
  source: number;
  target: number;
  member: number;
}

/**
 * A step as it is written in a lesson file. It must have either `wait` or `hunt`.
 *
 * Attributes:
 *     wait: The run advances until this condition is true, such as `peer 3 is down`.
 *     hunt: The name of a buggy store in which the learner must find a failure.
 *     name: Lets this and later texts refer to the step's tick with the placeholder `{name}`.
 *     chapter: The title of the chapter that begins here.
 *     span: How many of the ticks leading up to this step are shown as an animation.
 *     wrong: Whether the step is coloured as a failure.
 *     suggest: Actions, such as `FAIL 3`, that the learner is invited to try at this step.
 */
export interface StepSource {
  text: string;
  wait: string;
  name: string;
  chapter: string;
  span: number;
  highlight: readonly string[];
  question: QuestionSource | null;
  hunt: string;
  wrong: boolean;
  suggest: readonly string[];
}

/** An entry of a C++ peer's `memberList`. A field that the student has removed is -1. */
export interface ListEntry {
  id: number;
  heartbeat: number;
  timestamp: number;
}

/**
 * The kind of a graded run, and what was measured in it.
 *
 * Attributes:
 *     run: The run id. The run's checks have it as their `owner`.
 *     scenario: The name of the scenario.
 *     is_course_test: Whether the run is a test of the course without added actions.
 *     requires_all: Whether the user has asked for every guarantee, as with `run --properties`.
 *     tolerance: The answer on faults, or null if the run was not examined for it.
 *     warning: A sentence on a setting that keeps the test from testing its fault, or "".
 *     listed: The guarantees that the node lists in `properties`.
 *     is_one_of_several: Whether other scenarios were graded together with this one.
 *     changed_settings: The settings of a course test that differ from the original, and that can
 *         cost correct code its points.
 */
export interface RunFacts {
  run: string;
  scenario: string;
  subject: Subject;
  is_course_test: boolean;
  requires_all: boolean;
  tolerance: ToleranceReport | null;
  warning: string;
  listed: readonly string[];
  is_one_of_several: boolean;
  changed_settings: readonly string[];
}

/**
 * A summary of one uploaded log.
 *
 * Attributes:
 *     test: The course's scenario that produced the log.
 *     replay: The id of the log, and of the run that replays it. Null if there is no replay.
 *     lines: The number of lines in the log.
 *     unread: The number of non-blank lines that could not be parsed.
 *     why: Why there is no replay, or why the lines are not stored.
 */
export interface LogOf {
  test: string;
  replay: string | null;
  lines: number;
  unread: number;
  why: string;
}

/**
 * One defect that a student has to fix, merged over all checks that it affects.
 *
 * Attributes:
 *     cause: The diagnosis from the first affected check, with the reasons from all of them.
 *     scenario: The course scenario of that check, or "" if it has none.
 *     checks: The ids of the affected checks.
 *     points: The total points that these checks lost.
 *     shared: How many of these points are regained only if another defect is fixed too.
 */
export interface ToMend {
  cause: Cause;
  scenario: string;
  checks: readonly string[];
  points: number;
  shared: number;
}

/**
 * What the grader did with one submitted file.
 *
 * Attributes:
 *     path: The path in the student's folder. Archives are shown like folders.
 *     reason: The role of a used file, or why the file was not used.
 *     is_own_work: Whether an unused file is a source or a log that might change the points. A
 *         copy of a used file or of the skeleton's file is not.
 */
export interface FileUse {
  path: string;
  is_used: boolean;
  reason: string;
  is_own_work?: boolean;
}

/**
 * An existing grade on the learning platform that differs from ours.
 *
 * `is_ours` is true if `before` comes from one of our earlier tables.
 */
export interface GradeChange {
  student: string;
  column: string;
  before: string;
  after: string;
  is_ours: boolean;
}

/**
 * One person's points for each assignment, before any correction by staff.
 *
 * Attributes:
 *     is_certain: Whether all of the person's submissions could be graded.
 *     has_other: Whether the person also submitted work that fits no assignment. It earns nothing.
 *     paths: The paths of the person's submissions.
 *     folders: The student or group names under which they were submitted.
 *     counted: The submission that counts, by assignment. The key "" means an unknown assignment.
 *         Release 0.11 did not store this field.
 *     has_identical_logs: Whether identical logs were graded for different scenarios.
 */
export interface PersonMark {
  name: string;
  id: string;
  platform: string;
  points: Readonly<Record<string, number>>;
  is_certain: boolean;
  has_other: boolean;
  paths: readonly string[];
  folders: readonly string[];
  counted: Readonly<Record<string, CountedWork>>;
  has_identical_logs: boolean;
}

/**
 * The students of a course.
 *
 * Attributes:
 *     platform: The platform that the ids belong to: "Canvas", "Moodle", or "" if unknown.
 *     maxima: The platform's full marks for each grade column, by heading, or "" if unknown. If
 *         Moodle grades by a scale, the value has the words of the scale, one per line.
 */
export interface Roster {
  students: readonly Enrolled[];
  platform: string;
  maxima: Readonly<Record<string, string>>;
  words: MoodleWords;
}

/**
 * The staff's settings and corrections for the grades of a class.
 *
 * Attributes:
 *     assignments: The assignments to export to the learning platform. If it is empty, the
 *         assignments that most students have submitted are exported.
 *     columns: The Canvas column of each assignment, as `TITLE` or `mp2=TITLE`. A column's id can
 *         be used instead of its title.
 *     uploads: How many uploads have continued the class on a server. A client that sends these
 *         choices back thereby shows which grades it has seen.
 */
export interface StaffChoices {
  assignments: readonly ("mp1" | "mp2")[];
  columns: readonly string[];
  corrections: readonly Correction[];
  uploads: number;
}

/**
 * Notes for staff from reading a class's submissions, such as stray files or missing work.
 *
 * Attributes:
 *     platforms: The learning platforms, such as Canvas, whose downloads were recognised. If this
 *         is empty, the students are named after their folders.
 *     unassigned: The files that belong to no student. A folder stands for all files in it.
 *     missing: The students on the roster who submitted nothing.
 *     unknown: The students who submitted work but could not be matched with the roster.
 *     left: The students who submitted work but have left the course, as their platform id is not
 *         on the roster. They are not listed in `unknown`.
 */
export interface Inventory {
  platforms: readonly string[];
  unassigned: readonly string[];
  missing: readonly string[];
  unknown: readonly string[];
  left: readonly string[];
}

/**
 * The facts of earlier gradings that decide about corrections and exports.
 *
 * Attributes:
 *     seen: By the result of `name_work`, the work under each of a student's names and ids.
 *     sent: By a key for the platform's column, the grade under each student's id.
 *     columns: The heading of the Canvas column that each assignment went into.
 *     former_names: For a name, login or group in lower case, all names and ids of each student
 *         whom it has meant. A correction may still use it after the roster has changed.
 */
export interface GradingMemory {
  seen?: Readonly<Record<string, Readonly<Record<string, SeenWork>>>>;
  sent?: Readonly<Record<string, Readonly<Record<string, SentGrade>>>>;
  columns?: Readonly<Record<string, string>>;
  former_names?: Readonly<Record<string, readonly (readonly string[])[]>>;
}

/**
 * A violation of a property in a run.
 *
 * Attributes:
 *     property: The name of the property.
 *     tick: The tick of the violation.
 *     text: A description of the problem.
 *     excuse: A sentence that says why the violated guarantee does not apply, or "" if it does.
 *     excuse_name: The name of the limit that the faults have exceeded, such as "split".
 *     kind: The category of the problem, such as "wrong-answer".
 *     key: The key concerned, if any.
 *     peers: The peers concerned, if any.
 *     transaction: The operation concerned, if any.
 *     claim: The node's invariant or liveness condition that is false, if any.
 *     place: The location of an exception, as `file:line`.
 */
export interface Violation {
  property: string;
  tick: number;
  text: string;
  excuse: string;
  excuse_name: string;
  kind: VerdictKind;
  key: string | null;
  peers: readonly number[];
  transaction: number | null;
  claim: string;
  place: string;
}

/**
 * Lines that were never reached, or a condition that always had the same outcome.
 *
 * Attributes:
 *     file: The file name. For a class from a notebook this is the class name, and line numbers
 *         refer to the cell that defines the function.
 *     text: The source of the first unreached line, or of the condition.
 */
export interface Gap {
  kind: "always-false" | "always-true" | "never-reached";
  file: string;
  line: number;
  last_line: number;
  function: string;
  text: string;
}

/**
 * The directed network links from each peer in `sources` to each peer in `targets`.
 *
 * An empty list stands for all peers.
 */
export interface LinkGroup {
  sources: readonly number[];
  targets: readonly number[];
}

/** A pending timer: the method `call`, its total duration in `ticks`, and the ticks `left`. */
export interface TimerView {
  call: string;
  ticks: number;
  left: number;
}

/** One peer's row in a dashboard table, such as its log. `title` names the table. */
export interface RowView {
  title: string;
  cells: readonly CellView[];
}

/** Whether the replica `peer` could carry out its part of an operation in `tick`. */
export interface ReplicaAnswer {
  tick: number;
  peer: number;
  ok: boolean;
}

/** A message that belongs to a client operation, sent in `tick` from `source` to `target`. */
export interface Hop {
  tick: number;
  source: number;
  target: number;
}

/**
 * The replies to the current round of an operation, at the end of `tick`.
 *
 * Attributes:
 *     states: For each replica, its reply is `unsent`, `underway`, `arrived` (in time), `ignored`
 *         (it arrived, but the built-in store does not count it), `lost` (in the network, or at a
 *         crashed peer) or `late` (it arrived after the operation's end).
 *     is_write: Whether this is a write round of the built-in store.
 *     replicas: The replicas of this round, if they differ from those at the operation's start.
 *     quorum: The number of replies needed, if the coordinator has raised it since the start.
 */
export interface ReplyTally {
  tick: number;
  states: readonly ("arrived" | "ignored" | "late" | "lost" | "underway" | "unsent")[];
  is_write?: boolean;
  replicas?: readonly number[] | null;
  quorum?: number | null;
}

/**
 * A suggested fix for a store that cannot answer because it is waiting for some peers.
 *
 * Attributes:
 *     line: The first of `lines`.
 *     risk: What the fix may lose, or an empty string if it is harmless.
 *     lines: The actions to inject, such as `RESTART 3 KEEP`.
 */
export interface Cure {
  title: string;
  line: string;
  risk: string;
  lines: readonly string[];
}

/** A reference to a message: its id (see `MessageWindow`), its sender and its receiver. */
export interface MessageRef {
  id: string;
  source: number;
  target: number;
}

/**
 * A summary of messages that did not arrive in time.
 *
 * `counts` has their number by delivery outcome, such as "lost". `lines` has the scenario lines of
 * the faults responsible.
 */
export interface Fates {
  counts: Readonly<Record<string, number>>;
  lines: readonly string[];
}

/**
 * Why a replica did not reply to a request that it had received.
 *
 * Attributes:
 *     why: A code for the reason. It determines the meaning of the other fields.
 *     named: For "not-replica", the key's replicas according to this replica's own member list.
 *         Otherwise the peers that it awaited, to get keys ("hand-over") or after crashes
 *         ("outage").
 *     writer: For "lease", the operation for which the replica had reserved the key.
 *     asked: For "not-replica", the key's replicas according to the request.
 */
export interface NoReplyReason {
  why: "group" | "hand-over" | "incomplete" | "lease" | "leaving" | "not-replica" | "outage" | "outside";
  named: readonly number[];
  writer: number;
  asked: readonly number[];
}

/**
 * The reason why a handler was called, such as a message, a client's request or a timer.
 *
 * Attributes:
 *     sender: The peer that sent the message, or 0 if the call was not for a message.
 *     message: The message, as displayed.
 *     sent: The tick in which the message was sent. Only set if it came late or for a second time.
 *     is_copy: Whether the peer had handled the same message before.
 *     name: The kind of the message, or else the name of the handler.
 *     fields: The named fields of the message, or else the handler's arguments.
 */
export interface Trigger {
  handler: string;
  sender: number;
  message: string;
  sent: number | null;
  is_copy: boolean;
  is_restart: boolean;
  name: string;
  fields: readonly (readonly [string, string])[];
}

/**
 * A change to one of a node's variables.
 *
 * Attributes:
 *     name: The name of the variable.
 *     entry: The part of the variable that changed, such as `[3]`. For the peer's store, the key.
 *     old: The old value, as displayed. It may be omitted for a deletion.
 *     new: The new value, as displayed.
 */
export interface StateChange {
  how: "added" | "appended" | "changed" | "cut" | "deleted" | "dropped" | "removed" | "replaced" | "set" | "stored";
  name: string;
  entry: string;
  old: string;
  new: string;
}

/**
 * A message that a handler sent to the peers `targets`.
 *
 * `name` is its kind, and `content` is the message as displayed. `fields` holds its named fields
 * as (name, displayed value) pairs, if it has any.
 */
export interface Sending {
  name: string;
  content: string;
  targets: readonly number[];
  fields: readonly (readonly [string, string])[];
}

/**
 * Describes how a handler call ended a client's operation.
 *
 * `asked` and `got` are the request and the result, as displayed. If a student's C++ logged an
 * invalid result, `logged` says which kind, and the outcome counts as a timeout.
 */
export interface Answering {
  transaction: number;
  outcome: Outcome;
  asked: string;
  got: string;
  logged: "" | "fail" | "unclear";
}

/**
 * Why a handler call is marked as suspicious. `reasons` holds codes such as "restart".
 *
 * Attributes:
 *     field: For "stale" (an outdated message), the message field that is lower than the peer's
 *         variable of the same name, such as `term`.
 *     place: For "lowers" (a version went down), the dict entry that holds the version.
 *     since: Always 0. It is kept for clients of release 0.10.
 */
export interface Unusual {
  reasons: readonly ("copy" | "forgets" | "lowers" | "restart" | "stale")[];
  field: string;
  place: string;
  since: number;
}

/** A log line that a check is based on. `line` is its number in the file, counted from 1. */
export interface LogEvidence {
  line: number;
  tick: number;
  text: string;
}

/**
 * A scenario that tests the learner's node, and the results that its runs must have.
 *
 * In every test, no handler may raise an exception and no invariant may be violated. A scenario
 * that is one of the course's tests must also get full marks.
 *
 * Attributes:
 *     scenario: The text of a scenario, or the name of a shipped scenario.
 *     seeds: The scenario is run once with each seed from 1 to this number.
 *     properties: The properties that must hold at the end.
 *     answers: For each operation, the expected outcome, or the expected value for a read.
 *         `|` separates alternatives.
 *     expect: Conditions that must be true in certain ticks.
 *     max_messages: The limit on the average number of messages per peer and tick.
 */
export interface StepTest {
  scenario: string;
  seeds: number;
  properties: readonly string[];
  answers: readonly string[];
  expect: readonly Expectation[];
  max_messages: number | null;
}

/**
 * The grade of one submission for one assignment. It is one line in the JSON output.
 *
 * Attributes:
 *     reason: Why the program was not built, or "".
 *     error: The first error of a failed build.
 *     compiler: The output of a failed build, starting at that error.
 *     passed: Whether the program was run, and passed all checks in all runs.
 *     verdict: "pass", "fail", or "lucky" if a check passes in only some runs. For a Python node,
 *         a run with an error counts as failed.
 *     totals: The total points of each round of runs. A round runs every scenario once.
 *     counted: Which round determines the points: the "median", "worst" or "best" one.
 *     counted_run: The number of that round, from 1. `points` and `checks` are its results.
 *     platform: The learning platform that `student_id` belongs to.
 *     members: The people who receive the grade, if a group or a roster defines them.
 *     doubt: Why `points` cannot be used as a grade, such as an unreadable file, or "".
 *     live: A `ringscope serve` command that shows a scenario in which C++ code lost points, or
 *         "".
 *     built_with: The C++ compiler, such as `g++ 12.2.0`, or "" if none was used.
 *     lacks_mp1: Whether this is a key-value store whose membership code (MP1) is missing or
 *         blank.
 *     staff_mp1: Whether the store was graded with the staff's MP1 instead of the student's.
 *     is_superseded: Whether another submission of the same student counts instead.
 *     unread: A description of other submitted files that could not be graded, or "".
 *     is_excused: Whether the student is excused or has dropped out, so `points` do not count.
 *     files: Each submitted file, with its role or the reason why it was not used.
 *     attempt: A text that sorts a student's attempts by time, or "" if their order is unknown.
 *     task: The assignment of the platform's download that contains the submission, or "".
 *     is_node: Whether the program is a Python node.
 *     is_starter_code: Whether points were lost with a solution file that is still the template.
 */
export interface ProgramGrade {
  path: string;
  name: string;
  kind: "mp1" | "mp2" | null;
  built: boolean;
  reason: string;
  compiler: readonly string[];
  build_seconds: number;
  passed: boolean;
  max: number;
  total: Spread;
  totals: readonly number[];
  verdict: "fail" | "lucky" | "pass";
  scenarios: readonly ScenarioRates[];
  protections: Readonly<Record<string, string>>;
  student: string;
  student_id: string;
  is_late: boolean;
  error: string;
  counted: "best" | "median" | "worst";
  counted_run: number;
  points: number;
  checks: readonly Check[];
  notes: readonly string[];
  platform: string;
  members: readonly GradedPerson[];
  doubt: string;
  live: string;
  built_with: string;
  lacks_mp1: boolean;
  staff_mp1: boolean;
  is_superseded: boolean;
  unread: string;
  is_excused: boolean;
  files: readonly FileUse[];
  attempt: string;
  task: string;
  is_node: boolean;
  is_starter_code: boolean;
}

/**
 * The names of two similar solutions.
 *
 * `share` is the fraction of the shorter solution that also occurs in the other, from 0 to 1.
 */
export interface SimilarPair {
  first: string;
  second: string;
  share: number;
}

/**
 * An explanation for a student of why a check lost points.
 *
 * Attributes:
 *     rule: What the check requires, in a sentence.
 *     expected: What the check expected, with numbers.
 *     seen: What the check found instead.
 *     peers: The peers involved, as far as the log shows them.
 *     keys: The keys involved, as far as the log shows them.
 *     causes: Sentences about the causes, the most specific first.
 *     specific: Whether `causes` describes what went wrong in this run. If false, `causes` has at
 *         most a general hint about where to look.
 *     more: The number of supporting log lines that are not in the check's evidence.
 *     defects: The causes that the student can fix, in structured form.
 */
export interface LostPoints {
  rule: string;
  expected: string;
  seen: string;
  peers: readonly number[];
  keys: readonly string[];
  causes: readonly string[];
  specific: boolean;
  more: number;
  defects: readonly Cause[];
}

/**
 * One kind of harm in a finished run.
 *
 * Attributes:
 *     text: The harm, in one or more sentences.
 *     is_bug: Whether the faults do not explain the harm.
 *     limit: A clause on how the faults have exceeded the limits, or "". If there is none and
 *         `is_bug` is false, the reason for the harm is not known.
 *     guarantee: The name of the violated property, or "".
 */
export interface FinalHarm {
  kind: "code" | "data" | "guarantee" | "lists" | "timeout" | "unreadable" | "wrong-answer";
  text: string;
  is_bug: boolean;
  limit: string;
  guarantee: string;
}

/** A reason why a finished run has not shown that the peers survive. */
export interface FinalDoubt {
  kind: "active-fault" | "no-effect" | "outside" | "removal" | "suspicion" | "timeout" | "too-early" | "too-large" | "too-many-down" | "unchecked" | "values";
  text: string;
}

/**
 * One possible answer to a question in a lesson.
 *
 * Attributes:
 *     right: Whether this is the correct answer.
 *     because: The explanation that is shown after the learner has answered.
 */
export interface Choice {
  text: string;
  right: boolean;
  because: string;
}

/**
 * A message that two peers exchanged for an operation.
 *
 * Times are snapshot numbers. Snapshot n shows the state after tick n - 1.
 *
 * Attributes:
 *     sent: The first snapshot after the message was sent.
 *     arrives: The first snapshot after it arrived. Null if it had not arrived when the operation
 *         ended.
 *     is_late: Whether it was still on its way when the operation ended.
 */
export interface OperationMessage {
  sent: number;
  arrives: number | null;
  source: number;
  target: number;
  is_late?: boolean;
}

/**
 * A question as it is written in a lesson file.
 *
 * Attributes:
 *     ask: The text of the question.
 *     choices: The possible answers to an ordinary question.
 *     rules: Names of protocol rules, used instead of `choices` if the step shows a buggy store.
 *         The learner must pick the rule that this store lacks.
 */
export interface QuestionSource {
  ask: string;
  choices: readonly ChoiceSource[];
  rules: readonly string[];
}

/**
 * The submission that determines a person's grade for one assignment.
 *
 * Attributes:
 *     max: The full marks of the tests that it was graded with, or 0 if unknown.
 *     doubt: The reason why one of the person's submissions could not be graded, or "".
 *     submissions: The number of the person's submissions for this assignment.
 *     unused: The person's own sources or logs that were not used for the grade.
 *     is_last: Whether it counts because it has replaced all other submissions.
 *     other: An attempt that staff should know about, or None.
 *     digests: The content of each submission that may count. Releases up to 0.13 stored none.
 *     is_late: Whether the platform marks this submission as late.
 */
export interface CountedWork {
  path: string;
  max: number;
  doubt: string;
  submissions: number;
  unused: readonly string[];
  is_last: boolean;
  other: OtherAttempt | null;
  digests: readonly string[];
  is_late: boolean;
}

/**
 * A student on a roster.
 *
 * Attributes:
 *     aliases: The student's known ids, such as a login or an email address.
 *     modified: The time when the grade in Moodle last changed, as Moodle wrote it.
 *     grades: The existing grades on the platform, by column heading. "" means not graded yet.
 *     is_locked: Whether Moodle prevents changes to the grade.
 *     is_late: Whether Moodle's worksheet marks the submission as late.
 */
export interface Enrolled {
  name: string;
  id: string;
  aliases: readonly string[];
  group: string;
  section: string;
  modified: string;
  grades: Readonly<Record<string, string>>;
  is_locked: boolean;
  is_late: boolean;
}

/**
 * The column headings of a Moodle grading worksheet, and the word before each student's id.
 *
 * They depend on the language of the Moodle user. Exported grades must use the same words, or
 * Moodle does not import them.
 */
export interface MoodleWords {
  identifier: string;
  name: string;
  grade: string;
  modified: string;
  participant: string;
}

/**
 * One student's results for one assignment, as staff have seen them.
 *
 * Attributes:
 *     digest: The result of the last grading. It is "" if an older release did not record it.
 *     corrected: For the points of each correction, the results that they are for.
 *     earlier: The other results that staff have seen, oldest first.
 *     stamps: The gradings that have shown `digest`.
 */
export interface SeenWork {
  digest?: string;
  corrected?: Readonly<Record<string, readonly string[]>>;
  earlier?: readonly string[];
  stamps?: readonly string[];
}

/**
 * What the tables for a platform have said about one student's grade in one column.
 *
 * Attributes:
 *     cell: Our latest grade, on the platform's scale.
 *     points: Identifies that grade on any scale. It is "" if an older release wrote the table.
 *     earlier: Our earlier cells, which the platform may still have.
 *     found: Another value of the platform that `cell` may replace, or None.
 *     overruled: The `points` that staff have replaced on the platform.
 *     table: The number of the first table with `cell`, while the platform is not known to have
 *         that grade. It is 0 if the platform may have got the same value in another way.
 */
export interface SentGrade {
  cell: string;
  points?: string;
  earlier?: readonly string[];
  found?: string | null;
  overruled?: readonly string[];
  table?: number;
}

/**
 * One cell of a dashboard table, which shows a list or dict of each peer as a row.
 *
 * `column` is the entry's key in the dict, or its number in the list.
 */
export interface CellView {
  column: string | number;
  text: string;
  color?: "blue" | "brown" | "gray" | "green" | "orange" | "pink" | "purple" | "red" | "teal" | null;
  hollow?: boolean;
  hint?: string;
}

/**
 * A condition that must be true during a range of ticks in an exercise's test run.
 *
 * Attributes:
 *     condition: A lesson condition, such as `peer 3 removed by all`.
 *     first: The first tick of the range.
 *     last: The last tick of the range, inclusive.
 *     otherwise: The sentence that the learner sees if the expectation is not met.
 *     once: Whether it is enough that the condition is true in one tick, instead of in all.
 */
export interface Expectation {
  condition: string;
  first: number;
  last: number;
  otherwise: string;
  once: boolean;
}

/** Median, minimum and maximum of a sample. */
export interface Spread {
  median: number;
  min: number;
  max: number;
}

/**
 * A summary of all runs of one submission in one scenario.
 *
 * Attributes:
 *     ended: How many runs ended in each way, such as "exit code 0" or "SIGSEGV".
 *     distinct_logs: The number of different logs. Different seeds may produce the same log.
 *     said: The last output lines of the run with the fewest points. This is empty if that run
 *         exited with code 0.
 */
export interface ScenarioRates {
  name: string;
  runs: number;
  ended: Readonly<Record<string, number>>;
  points: Spread;
  max: number;
  distinct_logs: number;
  seconds: Spread;
  checks: readonly CheckRate[];
  said: readonly string[];
}

/** A student who receives a grade. `id` is the student's id on the learning `platform`. */
export interface GradedPerson {
  name: string;
  id: string;
  platform: string;
}

/** A possible answer in a lesson file. It is right if the prediction `when` comes true. */
export interface ChoiceSource {
  text: string;
  when: string;
  because: string;
}

/**
 * An attempt that does not count, but that staff may prefer.
 *
 * Attributes:
 *     is_earlier: Whether a later attempt has replaced it. If not, the order is unknown.
 */
export interface OtherAttempt {
  path: string;
  points: number;
  is_earlier: boolean;
}

/**
 * How often one check passed over all runs of its scenario.
 *
 * Attributes:
 *     passed: The number of runs in which the check passed.
 *     runs: The total number of runs.
 *     low: The lower bound of the 95% Wilson confidence interval for the pass rate.
 *     high: The upper bound of that interval.
 *     verdict: "pass" or "fail" if all runs agree, and otherwise "lucky".
 *     lost_in: The number of the first run in which the check failed, from 1, or None.
 *     reason: Why the check failed in that run.
 */
export interface CheckRate {
  id: string;
  title: string;
  max: number;
  passed: number;
  runs: number;
  low: number;
  high: number;
  verdict: "fail" | "lucky" | "pass";
  points: Spread;
  lost_in: number | null;
  reason: string;
}

/**
 * Upload a .conf and store it, under its file name unless `name` is given.
 *
 * Pass the `name` of the response as `scenario` to grade the scenario, or to start a run.
 */
export interface KeepScenarioBody {
  name?: string | null;
  text?: string | null;
  scenario?: string | null;
}

/** Validate a .conf, and return either its errors or a summary of the run that it describes. */
export interface CheckConfBody {
  text?: string | null;
  name?: string | null;
  scenario?: string | null;
}

/** Run the scenario of a lesson file and return the finished lesson, without storing it. */
export interface PlayLessonBody {
  text: string;
  name?: string;
}

/**
 * Validate a lesson for the editor, by running its scenario.
 *
 * The response contains the finished lesson, and its source both as text and as structured values.
 */
export interface EditLessonBody {
  name: string;
  file?: string | LessonSource | null;
}

/** Open a lecture, which phones join at /join/CODE. */
export interface OpenLectureBody {
  title: string;
}

/**
 * Show a question on the students' phones.
 *
 * Without `question`, the current question is hidden, unless its answer has been revealed.
 */
export interface ShowQuestionBody {
  scene?: number;
  question?: QuizQuestion | null;
  revealed?: boolean;
  over?: boolean;
  title?: string;
}

/** Vote on the current question. A second vote with the same guest key replaces the first. */
export interface VoteBody {
  poll: number;
  choice: number;
}

/** Validate a lesson file and store it, so that it can be opened with a short URL. */
export interface ShareLessonBody {
  text: string;
  name?: string;
}

/**
 * Start a run of a stored scenario, or of a .conf given as a file or as text.
 *
 * To add a fault, start the run `paused` at some `tick`. The `id` of the response is the `run` of
 * the next requests. The dashboard shows the run at `/runs/{id}`.
 */
export interface StartBody {
  scenario?: string | null;
  text?: string | null;
  name?: string | null;
  seed?: number | null;
  speed?: number;
  paused?: boolean;
  tick?: number;
  label?: string;
  parent?: string | null;
  forked_at?: number | null;
  run_id?: string;
  node?: string | null;
  of_lesson?: boolean;
  membership?: string | null;
}

/** Change the label of a run. */
export interface RelabelBody {
  label: string;
}

/**
 * Advance a run by a number of ticks, and leave it paused.
 *
 * The run stops at its last tick, so a large number finishes it. Its `state` is then `finished`.
 */
export interface StepBody {
  ticks?: number;
}

/** Set the speed of a run in ticks per second, where 0 means as fast as possible. */
export interface SetSpeedBody {
  speed: number;
}

/**
 * Add a fault such as `FAIL 3`, or any other actions, to the next tick of a run.
 *
 * If any action is invalid, none is added.
 */
export interface ActBody {
  line: string | readonly string[];
}

/**
 * Create a paused run that shares its first `tick` ticks with an existing run.
 *
 * If `line` is given, these actions are injected into the new run at that tick. The new run lacks
 * all actions that were injected from that tick on, or only the actions in `without`.
 */
export interface BranchBody {
  tick: number;
  line?: string | readonly string[];
  label?: string;
  ticks?: number;
  without?: readonly string[];
}

/** Get the state and history of a scenario after `tick` ticks, without storing a run. */
export interface PreviewBody {
  tick: number;
  scenario?: string | null;
  text?: string | null;
  name?: string | null;
  node?: string | null;
  membership?: string | null;
}

/**
 * Run a scenario with every combination of the settings in `vary`, and with every seed.
 *
 * The response is a stream of JSON lines. Each has newly measured runs, warnings or an error.
 */
export interface RunExperimentBody {
  vary: Readonly<Record<string, readonly string[]>>;
  seeds?: number;
  scenario?: string | null;
  text?: string | null;
  name?: string | null;
  node?: string | null;
  membership?: string | null;
}

/**
 * Change how the grades of a class are exported or corrected, and return the updated grades.
 *
 * Give the assignments to export, their columns in Canvas, and the manual corrections. They
 * replace all earlier choices. Pass the choices that you have read as `previous`, so that the
 * request fails with 409 if somebody has changed them or has continued the class since.
 */
export interface ChooseForClassBody {
  assignments?: readonly ("mp1" | "mp2")[];
  columns?: readonly string[];
  corrections?: readonly Correction[];
  previous?: StaffChoices | null;
  uploads?: number | null;
}

/**
 * Apply or decline the corrections of earlier uploads that a class omits.
 *
 * Until then, requests for the reports of the class fail with 409.
 */
export interface SettleOmittedCorrectionsBody {
  decision: "apply" | "decline";
}

/** Search for runs that violate a guarantee, by adding random faults and operations. */
export interface StartHuntBody {
  scenario?: string | null;
  text?: string | null;
  name?: string | null;
  seed?: number;
  faults?: readonly string[];
  promise?: readonly string[];
  seconds?: number;
  rules?: number | null;
  node?: string | null;
  allow?: readonly string[] | null;
  membership?: string | null;
}

/** Check whether the learner's node passes one step of an exercise. */
export interface CheckExerciseBody {
  step: number;
}

/** The events of a run that a client can receive. */
export type AnyEvent =
  | RunStarted
  | ActionApplied
  | ActionRejected
  | PeerStarted
  | PeerFailed
  | PeerLeaving
  | PeerLeft
  | MembersJoined
  | MembersSuspected
  | MembersTrusted
  | MembersRemoved
  | FaultBegan
  | FaultEnded
  | FaultStruck
  | MessagesSent
  | BytesSent
  | MessagesHeld
  | MessagesReleased
  | MessagesCounted
  | TickEnded
  | OperationStarted
  | ReplicaAnswered
  | OperationEnded
  | CopyStored
  | CopyDropped
  | WaitChanged
  | NodeChanged
  | NodeSaid
  | NodePrinted
  | PeerLogged
  | NodeFailed
  | InvariantViolated
  | EventuallyChanged;

/** The events that the page may send over Socket.IO, with their acknowledgements. */
export interface ClientEvents {
  control: (payload: Control, answer: (value: RunInfo | Problem) => void) => void;
  act: (payload: Act, answer: (value: RunInfo | Problem) => void) => void;
  undo: (payload: Undo, answer: (value: RunInfo | Problem) => void) => void;
  watch: (payload: Watch, answer: (value: Frame | Problem) => void) => void;
  unwatch: (payload: Unwatch, answer: (value: Done | Problem) => void) => void;
  seek: (payload: Seek, answer: (value: Frame | Problem) => void) => void;
  follow: (payload: FollowFiles, answer: (value: ServedFileList | Problem) => void) => void;
}

/** The events that the server sends over Socket.IO. */
export interface ServerEvents {
  frame: (payload: Frame) => void;
  run: (payload: RunInfo) => void;
  grade: (payload: RunGrade) => void;
  gone: (payload: Problem) => void;
  files: (payload: ServedFileList) => void;
}
