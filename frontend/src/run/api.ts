/** Typed functions for the server's REST API. They throw `ApiError`, whose `problem` can be shown to the user. */
import type {
  BranchBody,
  CheckedConf,
  ClassList,
  Comparison,
  ConfWord,
  DebugCommand,
  Determinism,
  EditedLesson,
  Exercise,
  ExperimentProgress,
  FaultForm,
  Frame,
  Grading,
  Health,
  Hunt,
  Lecture,
  Lesson,
  LessonInfo,
  LessonSource,
  LogGrading,
  LogLines,
  NodeScenario,
  Problem,
  ProgramGrading,
  StaffChoices,
  Standing,
  RunExperimentBody,
  RecognizedFile,
  Remarks,
  RunInfo,
  ScenarioInfo,
  ServedFileList,
  SharedLesson,
  ShowQuestionBody,
  StartBody,
  StartHuntBody,
  StepResult,
  Variables,
} from "../wire";
import { IS_SITE, ROOT } from "../routing/routes";
import type { Answers, Topic } from "./source";
import { askToken, credentials, forgetToken } from "./TokenDialog.svelte";
import { transport } from "./transport";

export class ApiError extends Error {
  constructor(readonly problem: Problem) {
    super(problem.detail || problem.title);
  }
}

export function isProblem(value: unknown): value is Problem {
  return typeof value === "object" && value !== null && "status" in value && "title" in value;
}

interface RequestOptions extends RequestInit {
  /** Whether the page sends the request by itself. The user is then not asked for the token. */
  isAutomatic?: boolean;
}
const AUTOMATIC: RequestOptions = { isAutomatic: true };

async function call<T>(path: string, init: RequestOptions = {}): Promise<T> {
  const answer = await fetchResponse(path, init);
  return (await answer.json().catch(() => null)) as T; // the body may be empty
}

/**
 * For each run id, whether this page's deletion succeeded. The run stays open meanwhile, so its requests wait for this.
 */
const deletions = new Map<string, Promise<boolean>>();

/** The pending GET requests about runs, each with the id of its run. */
const openQueries = new Map<AbortController, string>();

/** Send a request to `/api` + `path`, prompting for the token if needed. Throws `ApiError` if the request fails. */
export async function fetchResponse(path: string, init: RequestOptions = {}): Promise<Response> {
  const run = /^\/runs\/(\w+)/.exec(path)?.[1] ?? "";
  const deletion = deletions.get(run);
  if (deletion && init.method !== "DELETE" && (await deletion))
    throw new ApiError(problem(404, "No such run", "You have deleted this run."));
  const headers = { ...init.headers, ...credentials() };
  const query = new AbortController();
  if (run && !init.method) openQueries.set(query, run);
  // In a browser without `AbortSignal.any`, only the caller can abort its request.
  const signal = init.signal ? (AbortSignal.any?.([init.signal, query.signal]) ?? init.signal) : query.signal;
  let answer: Response;
  try {
    answer = await transport.fetch(`/api${path}`, { ...init, headers, signal });
  } catch (error) {
    if (init.signal?.aborted) throw error;
    // The run is being deleted. The new attempt waits to see whether that succeeds.
    if (query.signal.aborted) return fetchResponse(path, init);
    throw new ApiError(NO_ANSWER);
  } finally {
    openQueries.delete(query);
  }
  if (answer.ok) return answer;
  await prepareRetry(answer, await answer.json().catch(() => null), headers, !init.isAutomatic);
  return fetchResponse(path, init);
}

/** Handle a failed response. Returns if the user has entered a token for a retry, and throws `ApiError` otherwise. */
async function prepareRetry(
  { status, statusText }: Pick<Response, "status" | "statusText">,
  body: unknown,
  sentHeaders: object,
  mayPrompt = true,
): Promise<void> {
  // Our server sends a `Problem` with every error, so any other body must come from a proxy.
  if (isProblem(body)) {
    if (status === UNAUTHORIZED && mayPrompt && (await askToken())) return;
    throw new ApiError(userMessage(body));
  }
  let detail = PROXY_REFUSALS[status] ?? "The server could not process the request.";
  if (status === UNAUTHORIZED && "Authorization" in sentHeaders) {
    forgetToken(); // With the token, the proxy would refuse all further requests of this tab.
    detail = TOKEN_REPLACES_LOGIN;
  }
  throw new ApiError(problem(status, statusText, detail));
}

const PROXY_REFUSALS: Readonly<Record<number, string>> = {
  401: "A proxy in front of the server asks for a login. Reload the page and log in.",
  413:
    "The upload is too large for a proxy in front of the server. Send fewer or smaller files, or ask the person who runs " +
    "the server to raise the proxy's limit (client_max_body_size in nginx).",
};
const TOKEN_REPLACES_LOGIN =
  "A proxy in front of the server asks for its own login. A browser cannot send both this login and the token. " +
  "Reload the page to continue without the token. Then ask the person who runs the server to use either the login or the token.";

/** Status of a request without a valid token. */
export const UNAUTHORIZED = 401;

/** Return whether a problem is of the given kind, such as "ended". `ProblemKind` in `problems.py` lists the kinds. */
export const isOfKind = ({ type }: Problem, kind: string): boolean => type.endsWith(`:${kind}`);

/** Return whether a request was rejected because a guest tried to change something that belongs to someone else. */
export const isNotYours = (answer: Problem): boolean => isOfKind(answer, "not-yours");

/** Return `answer` for display. The server's error about a missing token is replaced by a text for end users. */
export const userMessage = (answer: Problem): Problem =>
  answer.status === UNAUTHORIZED
    ? {
        ...answer,
        title: "Guests cannot do this",
        detail: "This action needs the server's token, but you have not entered a token.",
      }
    : answer;

/** Create a `Problem` for an error that the page detects itself. `status` is 0 if no HTTP status applies. */
export const problem = (status: number, title: string, detail: string): Problem => ({
  type: "about:blank",
  status,
  title,
  detail,
});

const NO_ANSWER = problem(0, "No answer", "The server does not answer. Is it still running?");

const post = <T>(path: string, body: unknown): Promise<T> => send("POST", path, body);

const send = <T>(method: "POST" | "PATCH", path: string, body: unknown): Promise<T> =>
  call<T>(path, withJson(method, body));

const withJson = (method: string, body: unknown): RequestInit => ({
  method,
  headers: { "Content-Type": "application/json" },
  body: JSON.stringify(body),
});

/** Send a request whose response has one JSON value per line, and call `onLine` with each value as it arrives. */
async function stream<T>(path: string, init: RequestInit, onLine: (value: T) => void): Promise<void> {
  const { body } = await fetchResponse(path, init);
  const reader = body!.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    const lines = (rest + piece.value).split("\n");
    rest = lines.pop()!;
    for (const line of lines) onLine(JSON.parse(line) as T);
  }
}

const INPUT_EVENT_LINE = /^\s*\{.*"event": ?"(RunStarted|ActionApplied)"/;

/** Reduce the text of a recording to the lines that define the run's inputs. Any other text is returned unchanged. */
export const inputsOf = (text: string): string =>
  INPUT_EVENT_LINE.test(text)
    ? text
        .split("\n")
        .filter((line) => INPUT_EVENT_LINE.test(line))
        .join("\n")
    : text;

/** Truncate `name` to at most `characters` code points. Unlike `slice`, this never splits a surrogate pair. */
export const shortName = (name: string, characters: number): string => [...name].slice(0, characters).join("");

/** Return `name` if it is not in `taken`, and otherwise the first free name among `name-2`, `name-3` and so on. */
export function freeName(name: string, taken: ReadonlySet<string>): string {
  for (let n = 2, free = name; ; n++) {
    if (!taken.has(free)) return free;
    free = `${shortName(name, 60)}-${n}`;
  }
}

// --- scenarios and lessons ---

export const readScenarios = (): Promise<ScenarioInfo[]> => call("/scenarios");
export const storeScenario = (name: string, text: string): Promise<ScenarioInfo> => post("/scenarios", { name, text });
/** Parse a scenario and return its problems by line. */
export const checkText = (name: string, text: string): Promise<CheckedConf> => post("/scenarios/check", { name, text });
/** Upload a file so that the server detects its kind and decodes its text. */
export function recognizeFile(file: File): Promise<RecognizedFile> {
  const body = new FormData();
  body.append("file", file);
  return call("/recognize", { method: "POST", body });
}
export const readWords = (): Promise<ConfWord[]> => call("/words");
export const readFaults = (): Promise<FaultForm[]> => call("/faults");
export const readLessons = (): Promise<LessonInfo[]> => call("/lessons");
export const readLesson = (name: string): Promise<Lesson> => call(`/lessons/${encodeURIComponent(name)}`);
/** Load a custom lesson from the text of its file. */
export const playLesson = (name: string, text: string): Promise<Lesson> => post("/lessons", { name, text });
/** Validate a lesson file, given as text or as parsed values. If `file` is null, the server's lesson `name` is used. */
export const editLesson = (name: string, file: string | LessonSource | null): Promise<EditedLesson> =>
  post("/lessons/edit", { name, file });

// --- runs ---

const runPath = (id: string, rest = ""): string => `/runs/${encodeURIComponent(id)}${rest && `/${rest}`}`;

export const readRuns = (): Promise<RunInfo[]> => call("/runs");
export const startRun = (run: StartBody): Promise<RunInfo> => post("/runs", run);
/** Fetch the state and the history of a scenario after `tick` ticks, without starting a run. */
export const previewRun = (text: string, tick: number, signal: AbortSignal): Promise<Frame> =>
  call("/preview", { ...withJson("POST", { text, tick }), signal });
export const readRun = (id: string): Promise<RunInfo> => call(runPath(id));
export const branchOff = (id: string, branch: BranchBody): Promise<RunInfo> => post(runPath(id, "branches"), branch);
export const resumeRun = (id: string): Promise<RunInfo> => post(runPath(id, "resume"), {});
export const stepRun = (id: string, ticks: number): Promise<RunInfo> => post(runPath(id, "step"), { ticks });
export const setSpeed = (id: string, speed: number): Promise<RunInfo> => post(runPath(id, "speed"), { speed });
export const labelRun = (id: string, label: string): Promise<RunInfo> => send("PATCH", runPath(id), { label });
/** Delete a run, and return its last `RunInfo`, from which it can be started again. */
export function deleteRun(id: string): Promise<RunInfo> {
  const deleted = readRun(id).then(async (info) => {
    // Abort the pending requests about the run. The server would reject any that arrive after the deletion.
    for (const [query, run] of openQueries) if (run === id) query.abort();
    await call(runPath(id), { method: "DELETE" });
    return info;
  });
  const earlier = deletions.get(id) ?? false;
  const isGone = deleted.then(() => true).catch(() => earlier);
  deletions.set(id, isGone);
  return deleted;
}
export const compareRuns = (a: string, b: string): Promise<Comparison> =>
  call(runPath(a, `compare/${encodeURIComponent(b)}`));
/** Fetch one topic about a run, such as its grade or its messages. `query` is a URL query string. */
export const fetchTopic = <T extends Topic>(
  id: string,
  topic: T,
  query = "",
  signal?: AbortSignal,
): Promise<Answers[T]> =>
  call(`${runPath(id, topic === "info" ? "" : topic)}${query && `?${query}`}`, signal ? { signal } : {});
/** Fetch the story of a run. The server sends it several times, each time with more detail. */
export const readStory = (id: string, onProgress: (story: Lesson) => void, signal: AbortSignal): Promise<void> =>
  stream(runPath(id, "story"), { signal }, onProgress);
/** Fetch the story of a run as the text of a lesson file. */
export const readLessonText = (id: string): Promise<string> =>
  fetchResponse(runPath(id, "lesson.toml")).then((answer) => answer.text());
/** Fetch a `.conf` that expects what happened in a run before the tick `until`. */
export const readTestText = (id: string, until: number): Promise<string> =>
  fetchResponse(`${runPath(id, "test.conf")}?to=${until}`).then((answer) => answer.text());
/** Return the download URL of one of a run's files, such as `dbg.log`. */
export const fileOf = (id: string, name: string): string => `${ROOT}/api${runPath(id, name)}`;

// --- users' nodes ---

export const readFiles = (): Promise<ServedFileList> => call("/files");
/** Run the same scenario again with the current contents of the served files. */
export const renewRun = (id: string): Promise<RunInfo> => post(runPath(id, "renew"), {});
export const readHealth = (): Promise<Health> => call("/health");
export const readDeterminism = (id: string): Promise<Determinism> => call(runPath(id, "determinism"), AUTOMATIC);
export const readReview = (id: string): Promise<Remarks> => call(runPath(id, "review"), AUTOMATIC);
export const readVariables = (id: string, query: string, signal: AbortSignal): Promise<Variables> =>
  call(runPath(id, `variables?${query}`), { signal });
export const prepareDebugger = (id: string): Promise<DebugCommand> => post(runPath(id, "debug"), {});
export const readCourseOf = (node: string): Promise<NodeScenario[]> =>
  call(`/nodes/${encodeURIComponent(node)}/course`);
/** Fetch a node's points in the course's scenarios, and advice on what to fix next. */
export const readStanding = (node: string): Promise<Standing> =>
  call(`/nodes/${encodeURIComponent(node)}/standing`, AUTOMATIC);
/** Fetch the grade of any node in the course's scenarios, or that of the built-in store if `node` is empty. */
export const readCourseGrade = (node: string): Promise<Standing> =>
  call(node ? `/standing?node=${encodeURIComponent(node)}` : "/standing", AUTOMATIC);
export const readExercises = (): Promise<Exercise[]> => call("/exercises");
/** Check the served node against one step of an exercise. Steps are numbered from 1. */
export const checkStep = (exercise: string, step: number): Promise<StepResult> =>
  post(`/exercises/${exercise}/check`, { step });

// --- suites of tests ---

/** Start grading stored scenarios or texts, without waiting for the result. */
export const gradeSuiteTexts = (
  scenarios: readonly (string | { name: string; text: string })[],
  nodes: readonly string[],
): Promise<Grading> => post("/grade", { scenarios, node: nodes, wait: 0 });
/** Start grading `.conf` files and archives of them with each of the `nodes`, without waiting for the result. */
export function gradeSuiteFiles(files: readonly File[], nodes: readonly string[]): Promise<Grading> {
  const body = new FormData();
  for (const file of files) body.append("file", file);
  for (const node of nodes) body.append("node", node);
  return call("/grade?wait=0", { method: "POST", body });
}
export const readSuiteGrading = (job: string, signal: AbortSignal): Promise<Grading> =>
  call(`/grade/${encodeURIComponent(job)}`, { signal });
export const cancelSuiteGrading = (job: string): Promise<null> => call(`/grade/${job}`, { method: "DELETE" });

// --- searches for failures ---

export const startHunt = (hunt: StartHuntBody): Promise<Hunt> => post("/hunts", hunt);
export const readHunt = (job: string): Promise<Hunt> => call(`/hunts/${job}`);
/** Cancel a failure search, unless it has ended. The request is sent even if the page is being closed. */
export const endHunt = (job: string): Promise<null> => call(`/hunts/${job}`, { method: "DELETE", keepalive: true });

// --- experiments and the classroom ---

export const runExperiment = (
  experiment: RunExperimentBody,
  onProgress: (progress: ExperimentProgress) => void,
  signal: AbortSignal,
): Promise<void> => stream("/experiments", { ...withJson("POST", experiment), signal }, onProgress);
export const openLecture = (title: string): Promise<Lecture> => post("/lectures", { title });
export const readLecture = (code: string): Promise<Lecture> => call(`/lectures/${code}`);
export const showQuestion = (code: string, wall: ShowQuestionBody): Promise<Lecture> =>
  post(`/lectures/${code}/show`, wall);
/** Store a lesson file on the server, so that it can be shared with a short link. */
export const shareLesson = (name: string, text: string): Promise<SharedLesson> =>
  post("/shared-lessons", { name, text });

// --- graded logs ---

export const mayGradePrograms = (): Promise<boolean> => call("/grade-program");
export const readProgramGrading = (job: string): Promise<ProgramGrading> =>
  call(`/grade-program/${encodeURIComponent(job)}`);
export const cancelProgramGrading = (job: string): Promise<null> => call(`/grade-program/${job}`, { method: "DELETE" });
export const readReport = (of: "grade-log" | "grade-program", id: string, file: string): Promise<Blob> =>
  fetchResponse(`/${of}/${encodeURIComponent(id)}/${file}`).then((answer) => answer.blob());
export const readGrading = (id: string): Promise<LogGrading> => call(`/grade-log/${encodeURIComponent(id)}`);
export const deleteGrading = (id: string): Promise<null> =>
  call(`/grade-log/${encodeURIComponent(id)}`, { method: "DELETE" });
export const listClasses = (): Promise<ClassList> => call("/classes");
/** Change the staff's decisions about a class. It fails if somebody has changed the class since it was read. */
export function chooseForClass(grading: LogGrading, changes: Partial<StaffChoices>): Promise<LogGrading> {
  const previous = grading.sheet!.choices;
  const body = { ...previous, ...changes, previous };
  return post(`/grade-log/${encodeURIComponent(grading.id)}/choices`, body);
}
/** Take back a hand-in of a class of logs or programs, and return the class without that work. */
export const withdrawHandIn = (id: string, number: number): Promise<LogGrading> =>
  post(`/grade-log/${encodeURIComponent(id)}/withdraw`, { hand_in: number });
/** Fetch the whole `dbg.log` that the replay with this id was built from. */
export const readLog = (replay: string): Promise<Blob> =>
  fetchResponse(runPath(replay, "dbg.log")).then((answer) => answer.blob());
/** Fetch lines `from` to `to`, inclusive, of the log that a replay was built from. Lines are numbered from 1. */
export const readLines = (replay: string, from: number, to: number): Promise<LogLines> =>
  call(`/logs/${encodeURIComponent(replay)}/lines?from=${from}&to=${to}`);

/** Upload files to `path`. `onProgress` is called with the fraction that has been sent, from 0 to 1. */
export function sendFiles<T>(
  path: string,
  form: FormData,
  onProgress: (share: number) => void,
  signal: AbortSignal,
): Promise<T> {
  if (IS_SITE) {
    onProgress(1); // The engine runs in the browser, so there is no upload.
    return call(path, { method: "POST", body: form, signal });
  }
  // `fetch` does not report the progress of an upload.
  const request = new XMLHttpRequest();
  request.open("POST", `${ROOT}/api${path}`);
  request.responseType = "json";
  const headers = credentials();
  for (const header of Object.entries(headers)) request.setRequestHeader(...header);
  request.upload.onprogress = (event) => onProgress(event.lengthComputable ? event.loaded / event.total : 0);
  request.upload.onload = () => onProgress(1);
  signal.addEventListener("abort", () => request.abort());
  return new Promise((resolve, reject) => {
    request.onload = () => {
      if (request.status < 300) resolve(request.response as T);
      else
        resolve(
          prepareRetry(request, request.response, headers).then(() => sendFiles<T>(path, form, onProgress, signal)),
        );
    };
    request.onerror = () => reject(new ApiError(NO_ANSWER));
    request.onabort = () => reject(new DOMException("cancelled", "AbortError"));
    request.send(form);
  });
}
