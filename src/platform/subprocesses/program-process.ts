/**
 * One process of a user's program, and the framing of its protocol (docs/learning/trainers.md).
 *
 * The process leads a group of its own, so that its children end with it. Every way in which it fails becomes the
 * answer of the call under way, and ends the process: after a broken frame nothing that it writes can be placed.
 */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import type { Socket } from 'node:net';
import { delimiter } from 'node:path';
import { fileURLToPath } from 'node:url';
import { limits } from '../../kernel/limits.ts';
import {
  headLine,
  lineEnd,
  parseHead,
  type ProgramAnswer,
  type ProgramFault,
  type ProgramReply,
  type ProgramRequest,
} from '../../kernel/user-code/programs.ts';
import { warnOnce } from '../../kernel/user-code/user-calls.ts';
import { abortCodes, findAbort, findTroubleInOutput, type AbortCode } from '../../kernel/verdicts/aborts.ts';
import { guardProcess } from '../guard.ts';
import { KeptRows, withRows } from './kept-rows.ts';
import { programEnvironment } from './program-environment.ts';
import { adviceOnModule, findWaitingLine, linesOf, splitAtCrash } from './program-output.ts';
import { allocateReply } from './reply-memory.ts';
import { openSharedAnswers } from './shared-answers.ts';
import { pipedBytesMax, SharedFiles } from './shared-files.ts';
import { launchAt } from './site-command.ts';

const protocolVersion = 1;
const lineBytesMax = 1024 * 1024;
const bodyBytesMax = 4 * limits.weightsMax;
const quotedMax = 300;
const outputTailMax = 16_384;
/** This many characters before its end may say why a process ended. */
const lastWordsMax = 2_048;
/** A start may take this long even where calls are to be short: importing PyTorch takes seconds. */
const startMsMin = 60_000;
/** How long a process may take to end by itself when its input has ended. */
const graceMs = 2_000;
/** The share of a call's time limit after which the process is asked where it is. */
const stackAskedAtShare = 0.8;
/** How a shell or a container reports that its child got SIGKILL. */
const killedExitCode = 137;

/** Python finds the package that ships with Orrery, whether it is installed or not. */
const pythonPackage = fileURLToPath(new URL('../../../sdk/python', import.meta.url));

export interface CallOptions {
  readonly timeoutMs: number;
  /** Ends the process, and with it the call. */
  readonly signal?: AbortSignal | undefined;
  /** Receives what the process prints, from this call until the next one. */
  readonly log?: ((text: string) => void) | undefined;
}

const quoted = (text: string): string =>
  linesOf(text)
    .map((line) => line.trim())
    .join(' ')
    .slice(0, quotedMax)
    .toWellFormed();

/** How a process is started, beside its command and its folder. */
interface StartOptions {
  /** The absolute path of the only site that it serves. */
  readonly site?: string | undefined;
  /** Set for a Python project. */
  readonly python?: string | undefined;
  readonly isHunt?: boolean;
  readonly variables?: Readonly<Record<string, string>>;
  /** If set, the process runs in this copy of its folder and of its site (folder-copy.ts). */
  readonly top?: string;
}

/** Whether the user lets the programs of hunts write to real files. */
export const allowsWrites = (): boolean => process.env['ORRERY_ALLOW_WRITES'] === '1';

export class ProgramProcess {
  /** The only site that it serves. */
  readonly site: string | undefined;
  /** The path under which the process finds that site. */
  readonly sitePath: string | undefined;
  readonly #files: SharedFiles = new SharedFiles();
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<void>;
  readonly #isProject: boolean;
  #hello: ProgramReply['head'] | undefined;
  #fault: ProgramFault | undefined;
  #waiting: ((answer: ProgramAnswer) => void) | undefined;
  #log: CallOptions['log'];
  #keptRows = new KeptRows();
  #calls = 0;
  #output = '';
  #line: Uint8Array = new Uint8Array();
  #coming: { readonly reply: ProgramReply; filled: number } | undefined;
  #hasExited = false;

  constructor(command: string, realFolder: string, options: StartOptions = {}) {
    const { python, isHunt = false, variables, top = '' } = options;
    const folder = top + realFolder;
    const site = options.site && top + options.site;
    this.#isProject = python !== undefined;
    const protectsFiles = isHunt && !allowsWrites();
    this.site = options.site;
    this.sitePath = site;
    const launch = site === undefined ? { command, folder, variables: {} } : launchAt(site, command, folder);
    const modulePaths = [site === undefined ? '' : folder, process.env['PYTHONPATH'] ?? '', pythonPackage];
    const PYTHONPATH = modulePaths.filter((path) => path !== '').join(delimiter);
    // As torchrun does: OpenMP's threads spin while they wait, which stalls a machine that runs several processes.
    // Python would add compiled files to the installed package, which `orrery verify` must report.
    // Without a fixed hash seed, each Python process would go through a set in another order.
    const defaults = { OMP_NUM_THREADS: '1', PYTHONDONTWRITEBYTECODE: '1', PYTHONHASHSEED: '0' };
    const env = {
      ...defaults,
      ...programEnvironment(process.env),
      ...launch.variables,
      ...variables,
      ...(python && { ORRERY_PYTHON: python }),
      ...(protectsFiles && { ORRERY_PROTECT_FILES: this.#isProject ? 'project' : 'trainer' }),
      ORRERY_SHARED_ANSWERS: isHunt && this.#isProject ? openSharedAnswers() : undefined,
      PYTHONPATH,
      ORRERY_TRAINER_SHARED: this.#files.folder,
    };
    const child = spawn(launch.command, { shell: true, cwd: launch.folder, env, detached: true });
    this.#child = child;
    const release = guardProcess(child.pid === undefined ? undefined : -child.pid);
    child.stdin.on('error', () => {}); // The process's exit is more informative than the broken pipe.
    child.stdout.on('data', (chunk: Uint8Array) => this.#receive(chunk));
    child.stderr.setEncoding('utf8').on('data', (text: string) => this.#printed(text));
    child.on('error', (error) =>
      this.#fail(`could not be started in ${folder}: ${error.message}`, findAbort(error)?.code),
    );
    child.on('exit', () => {
      this.#signal('SIGKILL');
      this.#hasExited = true;
      release();
      // A descendant that has left the group may hold the pipes forever.
      setTimeout(() => child.stdio.forEach((pipe) => pipe?.destroy()), graceMs).unref();
    });
    this.#ended = new Promise((resolve) =>
      child.on('close', (code, signal) => {
        const crash = python === undefined ? undefined : splitAtCrash(this.#output);
        const output = crash?.before ?? this.#output;
        const last = quoted(linesOf(output).at(-1) ?? '') + adviceOnModule(output.slice(-lastWordsMax));
        const how = signal === null ? `ended with code ${code}` : `was ended by ${signal}`;
        const where = crash?.place === undefined ? '' : ` at ${crash.place}`;
        const isKilled = signal === 'SIGKILL' || code === killedExitCode;
        const abort = isKilled ? 'killed' : findTroubleInOutput(last);
        this.#fail(`${how}${where}${last === '' ? '' : `: ${last}`}`, abort);
        this.#files.remove();
        resolve();
      }),
    );
    // An idle process does not keep this one alive; during a call its timer does.
    for (const handle of [child, ...(child.stdio as unknown as Socket[])]) handle.unref();
  }

  get isUsable(): boolean {
    return this.#fault === undefined && !this.#hasExited;
  }

  /** Resolves when the process is gone. */
  get ended(): Promise<void> {
    return this.#ended;
  }

  /** Whether it takes the call `restart`, which clears its variables. */
  get canRestart(): boolean {
    return this.#hello?.['restarts'] === true;
  }

  /** Ends the process at once. */
  kill(): void {
    this.#fail('was stopped');
  }

  /** One call at a time; the first one follows the constructor at once. */
  async call(request: ProgramRequest, options: CallOptions): Promise<ProgramAnswer> {
    this.#log = options.log;
    if (this.#hello === undefined) {
      await this.#next({ ...options, timeoutMs: Math.max(startMsMin, options.timeoutMs) }, 'did not greet');
    }
    if (this.#fault !== undefined) return this.#fault;
    const sent = this.#hello?.['keepsRows'] === true ? this.#keptRows.prepare(request) : withRows(request);
    const { head, body } = sent;
    this.#calls += 1;
    this.#output = '';
    const bytes = body.reduce((sum, part) => sum + part.length, 0);
    const shared = bytes > pipedBytesMax && this.#hello?.['shared'] === true && this.#files.write(body, bytes);
    const offer = shared && this.#hello?.['inPlace'] === true ? { inPlace: true } : {};
    const { stdin } = this.#child;
    stdin.cork();
    for (const part of [headLine({ ...head, id: this.#calls, bytes, shared, ...offer }), ...(shared ? [] : body)]) {
      stdin.write(part);
    }
    stdin.uncork();
    const answer = await this.#next(options, 'gave no answer');
    const fault = 'head' in answer ? this.#faultIn(answer.head) : answer;
    if (fault !== undefined) this.#keptRows.doubt(sent);
    return fault ?? answer;
  }

  /** Clears the variables of a process that `canRestart`. Returns false if it has ended instead. */
  async restart(options: CallOptions): Promise<boolean> {
    this.#keptRows = new KeptRows();
    return 'head' in (await this.call({ head: { call: 'restart' }, body: [] }, options));
  }

  #faultIn({ error, abort: code }: ProgramReply['head']): ProgramFault | undefined {
    if (typeof error !== 'string') return undefined;
    const abort = abortCodes.find((known) => known === code) ?? findTroubleInOutput(error);
    if (abort === undefined) return { fault: `failed: ${quoted(error)}${adviceOnModule(error)}` };
    if (!this.#isProject) return { fault: `failed: ${quoted(error)}`, abort };
    // Its copy of the project may be incomplete now.
    this.#fail(`stopped: ${quoted(error)}`, abort);
    return this.#fault;
  }

  /** Closes the process's input, and kills it if it does not exit. */
  async stop(): Promise<void> {
    this.#fault ??= { fault: 'was stopped' };
    this.#child.stdin.end();
    const timer = setInterval(() => this.#signal('SIGKILL'), graceMs);
    await this.#ended;
    clearInterval(timer);
  }

  #next({ timeoutMs, signal }: CallOptions, silence: string): Promise<ProgramAnswer> {
    return new Promise((resolve) => {
      const interrupt = (): void => this.#fail('was interrupted');
      const slow = this.#isProject ? 'slowApp' : 'slowTrainer';
      const timeOut = (): void => {
        const line = findWaitingLine(this.#output);
        const where = line === undefined ? '' : `, at ${line}`;
        this.#fail(`${silence} within its time limit of ${timeoutMs / 1_000} s${where}`, slow);
      };
      // Orrery's Python package prints its stack on this signal, which other programs ignore.
      const asking = setTimeout(() => this.#signal('SIGURG'), timeoutMs * stackAskedAtShare);
      // This thread may have been busy for the whole time, so the pipe is read for a moment longer.
      let timer = setTimeout(() => (timer = setTimeout(timeOut, 100)), timeoutMs);
      signal?.addEventListener('abort', interrupt);
      this.#waiting = (answer) => {
        this.#waiting = undefined;
        clearTimeout(asking);
        clearTimeout(timer);
        signal?.removeEventListener('abort', interrupt);
        resolve(answer);
      };
      if (signal?.aborted === true) interrupt();
    });
  }

  #receive(chunk: Uint8Array): void {
    let rest = chunk;
    while (rest.length > 0 && this.#fault === undefined) {
      rest = rest.subarray(this.#coming === undefined ? this.#takeLine(rest) : this.#takeBody(rest));
    }
  }

  #takeLine(bytes: Uint8Array): number {
    const taken = bytes.indexOf(lineEnd) + 1 || bytes.length;
    const line = Buffer.concat([this.#line, bytes.subarray(0, taken)]);
    const isWhole = line.at(-1) === lineEnd;
    this.#line = isWhole ? new Uint8Array() : line;
    if (line.length > lineBytesMax) this.#fail(`wrote a line of more than ${lineBytesMax} bytes to standard output`);
    else if (isWhole && this.#hello === undefined) this.#greeted(line);
    else if (isWhole) this.#beginReply(line);
    return taken;
  }

  #takeBody(bytes: Uint8Array): number {
    const coming = this.#coming!;
    const part = bytes.subarray(0, coming.reply.body.length - coming.filled);
    coming.reply.body.set(part, coming.filled);
    coming.filled += part.length;
    if (coming.filled === coming.reply.body.length) {
      this.#coming = undefined;
      this.#waiting?.(coming.reply);
    }
    return part.length;
  }

  /** Launchers and imports may print before the greeting. */
  #greeted(line: Buffer): void {
    const head = parseHead(line);
    if (typeof head?.['orrery'] !== 'number') return line.length > 1 ? this.#printed(line.toString()) : undefined;
    if (head['orrery'] !== protocolVersion) {
      return this.#fail(
        `speaks version ${head['orrery']} of the protocol, and this Orrery speaks version ${protocolVersion}`,
      );
    }
    this.#hello = head;
    this.#waiting?.({ head, body: new Uint8Array() });
  }

  #beginReply(line: Buffer): void {
    const { id, bytes = 0, shared, keepsRequest, fileWarning, ...head } = parseHead(line) ?? {};
    if (id !== this.#calls || this.#waiting === undefined || !isShallow(head, 8)) {
      const wanted = 'a line of JSON with the id of the request was due; other output belongs on standard error';
      return this.#fail(`wrote "${quoted(line.toString('utf8', 0, 80))}" where ${wanted}`);
    }
    if (typeof bytes === 'number' && bytes > bodyBytesMax) {
      const most = `${bodyBytesMax} of ${limits.weightsMax / 1e6} million weights`;
      return this.#fail(`answered with "bytes" of ${bytes}, more than the ${most}: federate a part of the model`);
    }
    if (typeof bytes !== 'number' || !Number.isInteger(bytes) || bytes < 0) {
      return this.#fail(`answered with "bytes" that is not a whole number from 0 to ${bodyBytesMax}`);
    }
    if (typeof fileWarning === 'string') warnOnce(quoted(fileWarning));
    if (keepsRequest === true) this.#files.keepRequest();
    const reply = { head, body: allocateReply(bytes) };
    const isInPlace = shared === 'request';
    if (shared !== true && !isInPlace && bytes > 0) this.#coming = { reply, filled: 0 };
    else if (bytes === 0 || this.#files.read(reply.body, isInPlace)) this.#waiting(reply);
    else this.#fail(`announced ${bytes} bytes in the shared file, which has fewer`);
  }

  #printed(text: string): void {
    this.#output = (this.#output + text).slice(-outputTailMax);
    this.#log?.(text);
  }

  #fail(fault: string, abort?: AbortCode): void {
    this.#fault ??= { fault, ...(abort && { abort }) };
    this.#signal('SIGKILL');
    this.#waiting?.(this.#fault);
  }

  #signal(name: 'SIGKILL' | 'SIGURG'): void {
    if (this.#child.pid === undefined || this.#hasExited) return;
    try {
      process.kill(-this.#child.pid, name);
    } catch {
      // The group is empty already.
    }
  }
}

/** JSON of any depth can be parsed, but not be written again. */
function isShallow(value: unknown, depth: number): boolean {
  return (
    typeof value !== 'object' ||
    value === null ||
    (depth > 0 && Object.values(value).every((part) => isShallow(part, depth - 1)))
  );
}
