/** One workload in a process of its own, over the source of this checkout or of another one. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { WorkloadAnswer, WorkloadOrder } from './lane-process.ts';
import type { Repetition } from './repetition.ts';
import { bySize, sizeFlags } from './size.ts';
import { workloads } from './workloads.ts';

/** The folder of a checkout's benchmarks. Commit 1f64f5b0 has it at the top. */
export function benchFolderOf(checkout: string): string {
  const folder = join(checkout, 'tools', 'bench');
  return existsSync(folder) ? folder : join(checkout, 'bench');
}

export interface LaneOptions {
  /** The checkout whose source is measured. */
  readonly root: string;
  readonly workload: string;
  readonly long: boolean;
}

const warmUpEvents = bySize(200_000, 0);

export class WorkloadProcess {
  readonly #child: ChildProcess;
  readonly #name: string;

  constructor({ root, workload, long }: LaneOptions) {
    this.#name = workload;
    const memoryMebibytes = workloads.find(({ name }) => name === workload)?.memoryMebibytes;
    const heapFlags = memoryMebibytes === undefined ? [] : [`--max-old-space-size=${memoryMebibytes}`];
    this.#child = fork(
      join(benchFolderOf(root), 'lane-process.ts'),
      [workload, long ? 'long' : 'short', ...sizeFlags],
      {
        cwd: root,
        execArgv: [...process.execArgv, ...heapFlags],
      },
    );
  }

  /** Repeats the workload once. Throws when that fails, since its time would mean nothing. */
  async repeat(): Promise<Repetition> {
    return (await this.#answer({ order: 'repeat' })).repetition!;
  }

  /** Repeats the workload until the engine has compiled it, which takes a short one many runs. */
  async warmUp(): Promise<void> {
    for (let events = 0; events < warmUpEvents;) events += (await this.repeat()).events;
  }

  /** Writes a profile of one run, and names the functions that took most time. */
  async profile(file: string): Promise<readonly string[]> {
    return (await this.#answer({ order: 'profile', file })).hottest!;
  }

  async #answer(order: WorkloadOrder): Promise<WorkloadAnswer> {
    const done = new AbortController();
    const { signal } = done;
    const gone = once(this.#child, 'exit', { signal }).then(([code, killedBy]) => {
      throw new Error(`the process of ${this.#name} ended with ${code ?? killedBy}`);
    });
    const answered = once(this.#child, 'message', { signal }) as Promise<[WorkloadAnswer]>;
    try {
      this.#child.send(order);
      const [answer] = await Promise.race([answered, gone]);
      if (answer.refused !== undefined) throw new Error(`${this.#name} does not run: ${answer.refused}`);
      return answer;
    } finally {
      await Promise.allSettled([gone, answered, done.abort()]);
    }
  }

  close(): void {
    this.#child.kill();
  }
}
