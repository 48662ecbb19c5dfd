/** The requester's node as the commands for its jobs use it. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ValueMap } from '../../../../../kernel/codec.ts';
import { printable } from '../../../../../kernel/text/plain-words.ts';
import type { ResultOf } from '../../../../../live/client/control-client.ts';
import {
  jobsCalled,
  requesterOperations,
  type JobSummary,
} from '../../../../../protocols/market/posting/operations.ts';
import { parseRefusal } from '../../../../../protocols/market/posting/refusals.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { countOf, decimal, type Call } from '../../../../chain/cli/flags.ts';
import { ChainFailed } from '../../../../chain/cli/outcomes.ts';
import { partyOf, type PartyNode } from '../party.ts';

type Operations = typeof requesterOperations;

const pauseMs = 400;
/** A node that was started together with the command does not listen yet. */
const startingMs = 20_000;

/** The requester declines with a word, a colon and a sentence. */
function explainFailure(error: ChainFailed): Error {
  const refusal = parseRefusal(error.reason);
  if (refusal === undefined) return error;
  const { code, message } = refusal;
  return code === 'badJob' ? new CommandRefused(message) : new ChainFailed(error.kind, code, message);
}

export class Requester {
  readonly node: PartyNode<Operations>;
  readonly #call: Call;
  readonly #untilMs: number;
  /** Until then a node that does not answer is asked again. */
  #expectedUntilMs: number;
  /** What the node said with its last list of jobs. */
  #isChainPaused = false;

  constructor(call: Call) {
    const seconds = countOf(call.flags.timeout!.replace(/s$/u, ''), '--timeout', 0, 86_400);
    this.node = partyOf(call, 'requester', requesterOperations);
    this.#call = call;
    this.#expectedUntilMs = call.terminal.nowMs() + startingMs;
    this.#untilMs = call.terminal.nowMs() + 1_000 * seconds;
  }

  /** False once the time is up, or the command is interrupted. */
  async pause(): Promise<boolean> {
    const { terminal } = this.#call;
    if (terminal.interrupted.aborted || terminal.nowMs() >= this.#untilMs) return false;
    await sleep(pauseMs);
    return true;
  }

  /** Every operation is safe to repeat, so a node that is slow or restarts is asked again. */
  async ask<Name extends keyof Operations>(
    name: Name,
    input: Operations[Name]['input']['Type'],
  ): Promise<ResultOf<Operations[Name]>> {
    for (;;) {
      try {
        const result = await this.node.ask(name, input);
        this.#expectedUntilMs = Infinity;
        return result;
      } catch (error) {
        if (!(error instanceof ChainFailed)) throw error;
        const isExpected = this.#call.terminal.nowMs() < this.#expectedUntilMs;
        const mayPass = error.reason === 'busy' || (error.reason === 'unreachable' && isExpected);
        if (!mayPass || !(await this.pause())) throw explainFailure(error);
      }
    }
  }

  /** The job that a name, an id or the beginning of an id stands for. */
  async find(text: string): Promise<JobSummary | undefined> {
    const { jobs, isChainPaused = false } = await this.ask('market.jobs', {});
    this.#isChainPaused = isChainPaused;
    const [job, ...others] = jobsCalled(text, jobs);
    if (others.length === 0) return job;
    throw new CommandRefused(`several jobs begin with ${printable(text)}: give more digits`);
  }

  unknown(text: string): ChainFailed {
    const words = `${this.node.place.node} has no job "${printable(text.slice(0, 80))}": \`orrery market jobs\` lists them`;
    return new ChainFailed('declined', 'unknownJob', words);
  }

  /** Tells the job's progress until it passes. `meanwhile` says what happens if the command stops waiting. */
  async follow(first: JobSummary, passes: (job: JobSummary) => boolean, meanwhile: string): Promise<JobSummary> {
    const text = first.name ?? first.job;
    let job = first;
    let told = '';
    while (!passes(job)) {
      const words = `${standingWords(job)}${this.#isChainPaused ? ', and the council has paused the chain' : ''}`;
      if (words !== told) this.#call.terminal.words(`Waiting: ${words}.`);
      told = words;
      if (!(await this.pause())) throw new ChainFailed('pending', 'timeout', `${words}. ${meanwhile}`, jobJson(job));
      const next = await this.find(text);
      if (next === undefined) throw this.unknown(text);
      job = next;
    }
    return job;
  }
}

/** A job's name, or the start of its id if it has none. */
export const titleOf = ({ name, job }: JobSummary): string => printable(name ?? job.slice(0, 12));

export function standingWords(job: JobSummary): string {
  const { status, reason, done, steps, isOpen } = job;
  const why = isOpen || reason === null || status === 'settled' ? '' : ` (${reason})`;
  const progress = done === null ? '' : `, with ${done} of ${steps} steps done`;
  return printable(`${titleOf(job)} is ${status}${why}${progress}`);
}

export const jobJson = (job: JobSummary): ValueMap => ({
  ...job,
  reward: job.reward === null ? null : decimal(job.reward),
  spent: job.spent === null ? null : decimal(job.spent),
});
