/** The calls of one simulated node to a process of its own, from a start until the node stops or erases data. */
import type { TaskCaller } from '../host/task-runner.ts';
import { encode } from '../kernel/codec.ts';
import { toHex } from '../kernel/encoding/bytes.ts';
import type { ProgramAnswer, ProgramRequest } from '../kernel/user-code/programs.ts';
import { sha256Node } from '../platform/sha256.ts';
import type { OwnProcesses, ProgramPool } from '../platform/subprocesses/program-pool.ts';
import type { CallOptions } from '../platform/subprocesses/program-process.ts';

/** Each skipped request holds its weights. The oldest are dropped first. */
const skippedMax = 256;

/** A program with the variables that this caller's calls, and no others, have left in it. */
export class NodeProgram {
  readonly caller: TaskCaller;
  readonly #pool: ProgramPool | undefined;
  readonly #processes: OwnProcesses = new Map();
  readonly #keys = new Map<string, string>();
  /** The requests that a kept answer has served since the last call. */
  readonly #skipped = new Map<string, () => ProgramRequest>();
  readonly #made = new Set<string>();
  #history = '';
  #last: Promise<unknown> = Promise.resolve();
  #hasEnded = false;

  constructor(caller: TaskCaller, pool: ProgramPool | string) {
    this.caller = caller;
    this.#pool = typeof pool === 'string' ? undefined : pool;
  }

  /** The key under which runs may share the answer to a call: it also covers the earlier calls. */
  withHistory(key: string): string {
    if (!this.#keys.has(key)) this.#keys.set(key, (this.#history = toHex(sha256Node(encode([this.#history, key])))));
    return this.#keys.get(key)!;
  }

  /** Notes a call whose answer was kept. The process gets it only if a later answer is missing. */
  skip(key: string, request: () => ProgramRequest): void {
    if (this.#pool !== undefined && !this.#made.has(key)) this.#skipped.set(key, request);
    if (this.#skipped.size > skippedMax) this.#skipped.delete(this.#skipped.keys().next().value!);
    this.#made.add(key);
  }

  /** Calls the process, after all earlier calls. */
  call(key: string, request: () => ProgramRequest, options: CallOptions): Promise<ProgramAnswer> {
    const skipped = [...this.#skipped.values()];
    this.#skipped.clear();
    this.#made.add(key);
    const answer = this.#last.then(async () => {
      for (const earlier of skipped) await this.#pool!.call(earlier, options, this.#processes);
      return this.#pool!.call(request, options, this.#processes);
    });
    this.#last = answer.catch(() => {});
    if (this.#hasEnded) void this.end();
    return answer;
  }

  /** Gives up the process once its calls have ended. */
  end(): Promise<unknown> {
    this.#hasEnded = true;
    return (this.#last = this.#last.then(() => this.#pool?.release(this.#processes)));
  }
}
