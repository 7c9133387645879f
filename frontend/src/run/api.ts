/** The server's REST interface as typed functions. They raise `ApiError`, whose problem can be shown to the user. */
import type {
  BranchBody,
  CheckedConf,
  Comparison,
  ConfWord,
  DebugCommand,
  Determinism,
  EditedLesson,
  Exercise,
  ExperimentProgress,
  FaultForm,
  Frame,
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

async function call<T>(path: string, init: RequestInit = {}): Promise<T> {
  const answer = await fetchResponse(path, init);
  return (await answer.json().catch(() => null)) as T; // the body may be empty
}

/** By the id of a run, whether this page has deleted it. The run stays open until then, and goes on asking. */
const deletions = new Map<string, Promise<boolean>>();

/** The queries about runs that have no response yet, with the id of each run. */
const openQueries = new Map<AbortController, string>();

/** Return a successful response; raises `ApiError` for others. */
export async function fetchResponse(path: string, init: RequestInit = {}): Promise<Response> {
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
  await prepareRetry(answer, await answer.json().catch(() => null), headers);
  return fetchResponse(path, init);
}

/** After a refusal, ask for the token if that can help; otherwise raise `ApiError`. `sent`: the request's headers. */
async function prepareRetry(
  { status, statusText }: Pick<Response, "status" | "statusText">,
  body: unknown,
  sent: object,
): Promise<void> {
  // The server answers every refusal with a problem, so any other body comes from a proxy.
  if (isProblem(body)) {
    if (status === UNAUTHORIZED && (await askToken())) return;
    throw new ApiError(userMessage(body));
  }
  let detail = PROXY_REFUSALS[status] ?? "The server could not process the request.";
  if (status === UNAUTHORIZED && "Authorization" in sent) {
    forgetToken(); // With the token, the proxy would refuse all further requests of this tab.
    detail = TOKEN_REPLACES_LOGIN;
  }
  throw new ApiError(problem(status, statusText, detail));
}

const PROXY_REFUSALS: Readonly<Record<number, string>> = {
  401: "A proxy in front of the server asks for a login. Reload the page and log in.",
  413:
    "The upload is too large for a proxy in front of the server. Send fewer or smaller files, or ask whoever runs " +
    "the server to raise the proxy's limit (client_max_body_size in nginx).",
};
const TOKEN_REPLACES_LOGIN =
  "A proxy in front of the server asks for its own login, which a browser cannot send together with the token. " +
  "Reload the page to continue without the token, and ask whoever runs the server to use only one of the two.";

/** Status of a request without a valid token. */
export const UNAUTHORIZED = 401;

/** Whether the server has given this reason for a refusal; see `ProblemKind` in its `problems.py`. */
export const isOfKind = ({ type }: Problem, kind: string): boolean => type.endsWith(`:${kind}`);

/** A guest tried to change what belongs to another. */
export const isNotYours = (answer: Problem): boolean => isOfKind(answer, "not-yours");

/** Replace the server's text about a missing token, which is written for programs. */
export const userMessage = (answer: Problem): Problem =>
  answer.status === UNAUTHORIZED
    ? { ...answer, title: "Not for guests", detail: "This needs the server's token, and none was entered." }
    : answer;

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

/** Pass on each line of JSON in an answer as it arrives. */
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

const INPUT = /^\s*\{.*"event": ?"(RunStarted|ActionApplied)"/;

/** Return the text of a scenario unchanged; of a recording, which may be much larger, only the run's inputs. */
export const inputsOf = (text: string): string =>
  INPUT.test(text)
    ? text
        .split("\n")
        .filter((line) => INPUT.test(line))
        .join("\n")
    : text;

/** Return the start of a name. Unlike `slice`, this never cuts a character in two. */
export const shortName = (name: string, characters: number): string => [...name].slice(0, characters).join("");

/** Return `name`, with a number appended if it is taken. */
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
/** Tell what a file is, and decode it. */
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
/** Check a lesson's file, given as text or as values; null: the server's lesson of that name. */
export const editLesson = (name: string, file: string | LessonSource | null): Promise<EditedLesson> =>
  post("/lessons/edit", { name, file });

// --- runs ---

const runAt = (id: string, rest = ""): string => `/runs/${encodeURIComponent(id)}${rest && `/${rest}`}`;

export const readRuns = (): Promise<RunInfo[]> => call("/runs");
export const startRun = (run: StartBody): Promise<RunInfo> => post("/runs", run);
/** Fetch the state and the history of a scenario after `tick` ticks, without starting a run. */
export const previewRun = (text: string, tick: number, signal: AbortSignal): Promise<Frame> =>
  call("/preview", { ...withJson("POST", { text, tick }), signal });
export const readRun = (id: string): Promise<RunInfo> => call(runAt(id));
export const branchOff = (id: string, branch: BranchBody): Promise<RunInfo> => post(runAt(id, "branches"), branch);
export const resumeRun = (id: string): Promise<RunInfo> => post(runAt(id, "resume"), {});
export const stepRun = (id: string, ticks: number): Promise<RunInfo> => post(runAt(id, "step"), { ticks });
export const setSpeed = (id: string, speed: number): Promise<RunInfo> => post(runAt(id, "speed"), { speed });
export const labelRun = (id: string, label: string): Promise<RunInfo> => send("PATCH", runAt(id), { label });
/** Delete a run, and return what it takes to start it again. */
export function deleteRun(id: string): Promise<RunInfo> {
  const deleted = readRun(id).then(async (info) => {
    // The deletion could overtake these queries, and the server would then refuse them.
    for (const [query, run] of openQueries) if (run === id) query.abort();
    await call(runAt(id), { method: "DELETE" });
    return info;
  });
  const earlier = deletions.get(id) ?? false;
  const isGone = deleted.then(() => true).catch(() => earlier);
  deletions.set(id, isGone);
  return deleted;
}
export const compareRuns = (a: string, b: string): Promise<Comparison> =>
  call(runAt(a, `compare/${encodeURIComponent(b)}`));
/** Fetch one topic about a run. */
export const fetchTopic = <T extends Topic>(
  id: string,
  topic: T,
  query = "",
  signal?: AbortSignal,
): Promise<Answers[T]> =>
  call(`${runAt(id, topic === "info" ? "" : topic)}${query && `?${query}`}`, signal ? { signal } : {});
/** Fetch the story of a run. The server sends it several times, each time with more detail. */
export const readStory = (id: string, onProgress: (story: Lesson) => void, signal: AbortSignal): Promise<void> =>
  stream(runAt(id, "story"), { signal }, onProgress);
/** Fetch the story of a run as the text of a lesson's file. */
export const readLessonText = (id: string): Promise<string> =>
  fetchResponse(runAt(id, "lesson.toml")).then((answer) => answer.text());
/** URL of a file of a run. */
export const fileOf = (id: string, name: string): string => `${ROOT}/api${runAt(id, name)}`;

// --- users' nodes ---

export const readFiles = (): Promise<ServedFileList> => call("/files");
/** Play a run anew with the served files as they are now. */
export const renewRun = (id: string): Promise<RunInfo> => post(runAt(id, "renew"), {});
export const readDeterminism = (id: string): Promise<Determinism> => call(runAt(id, "determinism"));
export const readReview = (id: string): Promise<Remarks> => call(runAt(id, "review"));
export const readVariables = (id: string, query: string, signal: AbortSignal): Promise<Variables> =>
  call(runAt(id, `variables?${query}`), { signal });
export const prepareDebugger = (id: string): Promise<DebugCommand> => post(runAt(id, "debug"), {});
export const readCourseOf = (node: string): Promise<NodeScenario[]> =>
  call(`/nodes/${encodeURIComponent(node)}/course`);
/** The points of a node in the course's scenarios, and what to mend next. */
export const readStanding = (node: string): Promise<Standing> => call(`/nodes/${encodeURIComponent(node)}/standing`);
export const readExercises = (): Promise<Exercise[]> => call("/exercises");
/** Check the served node against a step, counted from 1. */
export const checkStep = (exercise: string, step: number): Promise<StepResult> =>
  post(`/exercises/${exercise}/check`, { step });

// --- searches for failures ---

export const startHunt = (hunt: StartHuntBody): Promise<Hunt> => post("/hunts", hunt);
export const readHunt = (job: string): Promise<Hunt> => call(`/hunts/${job}`);
/** Cancel a search, unless it has ended. The request is sent even if the page is being closed. */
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
/** Store the file of a lesson under a short address. */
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
/** Replace what staff have decided about a class. */
export const chooseForClass = (id: string, choices: StaffChoices): Promise<LogGrading> =>
  post(`/grade-log/${encodeURIComponent(id)}/choices`, choices);
/** Fetch the whole log behind a replay. */
export const readLog = (replay: string): Promise<Blob> =>
  fetchResponse(runAt(replay, "dbg.log")).then((answer) => answer.blob());
/** Fetch lines `from` to `to` (from 1, inclusive) of the log behind a replay. */
export const readLines = (replay: string, from: number, to: number): Promise<LogLines> =>
  call(`/logs/${encodeURIComponent(replay)}/lines?from=${from}&to=${to}`);

/** Upload files to `path`. `onProgress` receives the share that has been sent, from 0 to 1. */
export function sendFiles<T>(
  path: string,
  form: FormData,
  onProgress: (share: number) => void,
  signal: AbortSignal,
): Promise<T> {
  if (IS_SITE) {
    onProgress(1); // nothing travels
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
