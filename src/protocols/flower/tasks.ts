/** The two calls into Python: resuming the ServerApp until it waits, and giving one message to a ClientApp. */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { TaskRefused, type TaskContext, type TaskDefinition } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import type { Micros } from '../../kernel/time.ts';
import { askProgram, type ProgramReply, type ProgramRequest } from '../../kernel/user-code/programs.ts';
import { encodeHistory, packOldest, type Resumption } from './history.ts';
import type { LossReports } from './link-state.ts';
import type { Instruction, Reply } from './messages.ts';
import type { FlowerData } from './observations.ts';
import type { FlowerOptions } from './options.ts';

/** An uncaught exception of the app. */
export type PythonException = {
  readonly type: string;
  readonly message: string;
  readonly place: string;
  readonly traceback: readonly string[];
};

/** The result of either task if Python could not serve the call. */
export type PythonFailure = {
  readonly failure: { readonly kind: string; readonly reason: string; readonly traceback: readonly string[] };
};

/**
 * The app resumes at `untilUs`, or once all `ids` have replies. With `onChange`, it also resumes at any reply or change
 * of nodes.
 */
export type Wait = {
  readonly untilUs?: Micros;
  readonly ids: readonly string[];
  readonly onChange: boolean;
  readonly place: string;
};

type Settings = { readonly config: ValueMap; readonly seed: number; readonly limitMs: number };

/** A file of the server. A folder, whose path ends with a slash, and a removed file have no content. */
export type ServerFile<Content = BlobRef> = { readonly path: string; readonly content: Content | null };

/** What a server that may be killed starts with: the files that its earlier lives have left, the oldest first. */
export type ServerDisk = { readonly life: number; readonly files: readonly ServerFile[] };

/**
 * `after` is the `at` of the last result. That result followed from `packs` and from all of `history` except its last
 * entry.
 */
export type ServerInput = {
  readonly settings: Settings & { readonly audit?: ValueMap };
  readonly after: string;
  readonly packs: readonly BlobRef[];
  readonly history: readonly Resumption[];
  readonly disk?: ServerDisk;
};

/** A message as the ServerApp pushes it. */
export type Pushed = Pick<Instruction, 'id' | 'type' | 'group' | 'ttlUs'> & {
  readonly node: number;
  readonly round?: number;
  readonly content: number;
  readonly reports?: LossReports;
};

/** What the ServerApp did until it waited or ended. `content` is an index into `contents`. */
export type ServerResult = {
  readonly at: string;
  /** Replaces the oldest resumptions of the history. */
  readonly pack?: BlobRef;
  readonly pushed: readonly Pushed[];
  readonly pulled: readonly string[];
  readonly contents: readonly { readonly ref: BlobRef; readonly summary: string; readonly finite: boolean }[];
  readonly metrics: readonly {
    readonly source: string;
    readonly round?: number;
    readonly values: { readonly [name: string]: number | null };
  }[];
  readonly finite: boolean;
  /** With `nodes`, the breach applies to each of these ids. */
  readonly judged?: readonly (FlowerData['flower-judged'] & { readonly nodes?: readonly number[] })[];
  readonly sent?: readonly FlowerData['flower-model-sent'][];
  readonly learned?: FlowerData['flower-learned'];
  readonly probed?: FlowerData['flower-probed'];
  readonly patience?: FlowerData['flower-patience'];
  readonly wait?: Wait;
  /** The `snapshot` of the pushed messages. */
  readonly provides?: string;
  /** With a `disk`: the changes of its files, in their order. A `torn` file is written only in part. */
  readonly saves?: readonly { readonly files: readonly ServerFile<number>[]; readonly torn?: string }[];
  readonly end?: {
    readonly exception?: PythonException;
    readonly files?: readonly { readonly path: string; readonly content: number }[];
  };
};

/** One message for a ClientApp, with the state that the app's last message left. */
export type ClientInput = {
  readonly settings: Settings;
  readonly site: { readonly partition: number; readonly partitions: number; readonly nodeConfig: ValueMap };
  readonly nowUs: Micros;
  readonly durationUs: Micros;
  readonly instruction: Instruction;
  readonly state: BlobRef | null;
  /** Whether only the files of that state are left. */
  readonly hasRestarted: boolean;
  /** For a client script. The last entry of its history has the message. */
  readonly script?: ScriptLife;
};

/** The life of a client script: all that it has been given, as for the server, and the files that it started with. */
export type ScriptLife = Pick<ServerInput, 'after' | 'packs' | 'history'> & {
  readonly life: number;
  readonly files: BlobRef | null;
};

/** Tells a client script that its stream is closed. */
export type ClosingInput = Required<Pick<ClientInput, 'settings' | 'site' | 'durationUs' | 'script'>> & {
  readonly instruction: null;
};

/** What a ClientApp made of a message. */
export type ClientResult = {
  readonly content: BlobRef | null;
  readonly state: BlobRef | null;
  readonly summary?: string;
  readonly sleptUs?: Micros;
  readonly ttlUs?: Micros;
  /** For a client script, `at` and `pack` are as in `ServerResult`. */
  readonly at?: string;
  readonly pack?: BlobRef;
  /** What a client script has done after its stream has ended. */
  readonly afterClose?: 'exits' | 'reconnects';
  readonly error?: NonNullable<Reply['error']>;
  readonly exception?: PythonException;
};

/** The options that every call carries. */
export function settingsOf({ config, seed, timeout, roster }: FlowerOptions): Settings {
  return { config, seed, limitMs: Math.ceil(timeout / 1_000), ...roster };
}

/** The options that a call of the ServerApp carries. */
export function serverSettingsOf(options: FlowerOptions): ServerInput['settings'] {
  const { baseline, rules = {}, probes } = options;
  if (baseline === undefined) return settingsOf(options);
  return { ...settingsOf(options), audit: { baseline, rules, ...(probes === true && { probes }) } };
}

function askPython(request: () => ProgramRequest): ProgramReply | PythonFailure {
  const answer = askProgram(request);
  if ('fault' in answer) {
    const remedy = 'Look for a call that ends the process, a crash of a native library, or a lack of memory';
    return { failure: { kind: 'died', reason: `Python ${answer.fault}. ${remedy}`, traceback: [] } };
  }

  if ('lacks' in answer.head) {
    const reason = "Python no longer holds the client's code of this simulation. Run this seed from its start";
    return { failure: { kind: 'limit', reason, traceback: [] } };
  }
  const { problem, kind, traceback } = answer.head;
  if (typeof problem !== 'string') return answer;
  return { failure: { kind: String(kind), reason: problem, traceback: Array.isArray(traceback) ? traceback : [] } };
}

/** Cuts the body of a reply into blobs of these sizes. */
function storeParts(body: Uint8Array, sizes: readonly number[], context: TaskContext): BlobRef[] {
  const total = sizes.reduce((sum, size) => sum + size, 0);
  if (total !== body.length) throw new TaskRefused(`Python announced ${total} bytes, and sent ${body.length}`);

  let offset = 0;
  return sizes.map((size) => context.write(new Uint8Array(body.subarray(offset, (offset += size)))));
}

/** A request with the last resumption, or with the whole history. A process that starts also gets its `files`. */
function encodeResumption(
  fields: ValueMap,
  { after, packs, history }: Pick<ServerInput, 'after' | 'packs' | 'history'>,
  files: readonly BlobRef[],
  isWhole: boolean,
  context: TaskContext,
): ProgramRequest {
  const { head, body } = isWhole
    ? encodeHistory(packs, history, context)
    : encodeHistory([], history.slice(-1), context);
  const position = isWhole ? { after: '', expect: after } : { after };
  const contents = position.after === '' ? files.map((file) => context.read(file)) : [];
  return { head: { ...fields, ...position, ...head }, body: [...body, ...contents] };
}

/**
 * Sends only the last resumption first. If Python is at another point, as after a branch, it gets the whole history.
 */
function resume(request: (isWhole: boolean) => ProgramRequest): ProgramReply | PythonFailure {
  const answer = askPython(() => request(false));
  return 'head' in answer && answer.head['unknown'] === true ? askPython(() => request(true)) : answer;
}

function encodeServerCall(input: ServerInput, isWhole: boolean, context: TaskContext): ProgramRequest {
  const { settings, disk } = input;
  const files = disk?.files ?? [];
  const sizes = files.map(({ path, content }) => [path, content?.bytes ?? null]);
  const fields = { call: 'server', ...settings, ...(disk && { disk: { life: disk.life, files: sizes } }) };
  const contents = files.flatMap(({ content }) => content ?? []);
  return encodeResumption(fields, input, contents, isWhole, context);
}

function resumeServer(input: ServerInput, context: TaskContext): Value {
  const answer = resume((isWhole) => encodeServerCall(input, isWhole, context));
  if ('failure' in answer) return answer;

  const head = answer.head as ValueMap;
  const parts = head['contents'] as readonly { readonly size: number }[];
  const sizes = parts.map(({ size }) => size);
  const refs = storeParts(answer.body, sizes, context);
  const pack = packOldest(input.history, context);
  return { ...head, ...(pack && { pack }), contents: parts.map((part, index) => ({ ...part, ref: refs[index]! })) };
}

function resumeScript(
  { settings, site }: ClientInput,
  script: ScriptLife,
  context: TaskContext,
): ProgramReply | PythonFailure {
  const { life, files } = script;
  const fields = { call: 'script', ...settings, partition: site.partition, life };
  return resume((isWhole) => encodeResumption(fields, script, files === null ? [] : [files], isWhole, context));
}

function giveMessage(input: ClientInput, context: TaskContext): ProgramReply | PythonFailure {
  const { settings, site, nowUs, instruction, state, hasRestarted } = input;
  const { id, nodeId: node, type, group, createdUs, ttlUs, content, turn } = instruction;
  const message = { id, type, group, createdUs, ttlUs, size: content.bytes, ...(turn !== undefined && { turn }) };
  const snapshotField = instruction.snapshot === undefined ? {} : { snapshot: instruction.snapshot };
  return askPython(() => ({
    head: {
      call: 'client',
      ...snapshotField,
      ...settings,
      ...site,
      nowUs,
      node,
      message,
      hasRestarted,
      stateSize: state?.bytes ?? 0,
    },
    body: state === null ? [context.read(content)] : [context.read(content), context.read(state)],
  }));
}

function callClient(input: ClientInput, context: TaskContext): Value {
  const { script } = input;
  const answer = script ? resumeScript(input, script, context) : giveMessage(input, context);
  if ('failure' in answer) return answer;

  const { size, stateSize, ...head } = answer.head as ValueMap;
  const [reply, nextState] = storeParts(answer.body, [Number(size), Number(stateSize)], context);
  const pack = script && packOldest(script.history, context);
  return {
    ...head,
    ...(pack && { pack }),
    content: size === 0 ? null : reply!,
    state: stateSize === 0 ? null : nextState!,
  };
}

const inPython = { version: 1, small: () => false, asksProgram: () => true };
/** Operations per microsecond at the default speed of a device. */
const operationsPerUs = 1_000;

/** From `ServerInput` to `ServerResult` or `PythonFailure`. It takes no virtual time. */
export const serverTask: TaskDefinition = {
  ...inPython,
  name: 'flower/resume-server',
  work: () => 0,
  replayRequest: (input, context) => encodeServerCall(input as ServerInput, true, context),
  run: (input, context) => resumeServer(input as ServerInput, context),
};

/** From `ClientInput` or `ClosingInput` to `ClientResult` or `PythonFailure`. */
export const clientTask: TaskDefinition = {
  ...inPython,
  name: 'flower/call-client',
  work: (input) => (input as ClientInput).durationUs * operationsPerUs,
  run: (input, context) => callClient(input as ClientInput, context),
};
