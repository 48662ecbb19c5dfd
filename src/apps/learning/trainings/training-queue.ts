/** The registrar's decisions: which trainings there are, and when each begins and ends. */
import { hash, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { WorkState } from '../../../actors/system.ts';
import { present } from '../../../kernel/assert.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { abridged } from '../../../kernel/plain-words.ts';
import { OperationDeclined } from '../../../live/service/host-operations.ts';
import type { Membership } from '../../../live/service/membership/membership.ts';
import { hasEnded, type TrainingFile } from '../../../protocols/learning/training-operations.ts';
import { pause, type ExchangeParts } from './training-exchange.ts';
import { hasBegun, reasonLengthMax, trainingsMax, type TrainingEntry } from './training-list.ts';

interface QueueParts extends Pick<ExchangeParts, 'list' | 'files' | 'attendance' | 'log'> {
  readonly membership: Pick<Membership, 'peers' | 'idsOf' | 'registrar' | 'networkKey'>;
  /** The role of which a training needs a majority. */
  readonly committee: string | undefined;
}

/** A training begins without a node that has been silent for so long, or that needs so long to load it. */
const silenceMsMax = 15_000;
const loadingMsMax = 600_000;

export const roleOf = (node: NodeId): string => parseNodeId(node)?.role ?? '';

export class TrainingQueue {
  readonly #parts: QueueParts;
  #waitsFor: readonly NodeId[] = [];

  constructor(parts: QueueParts) {
    this.#parts = parts;
  }

  /** The nodes that keep a training from beginning, or that are silent while it runs. */
  waitsFor({ number, state }: TrainingEntry): readonly NodeId[] {
    const { membership, attendance } = this.#parts;
    if (state === 'preparing') return this.#waitsFor;
    if (state !== 'running' && state !== 'stopping') return [];
    const excused = new Set([membership.registrar, ...attendance.declinesOf(number).map(({ node }) => node)]);
    const others = membership.peers.map(({ id }) => id).filter((id) => !excused.has(id));
    return others.filter((id) => attendance.silenceMs(id) >= silenceMsMax);
  }

  /** For whom the rounds of a running training wait, as the members of its committee have said lately. */
  describeWaits({ number, state }: TrainingEntry): readonly string[] {
    const { membership, attendance, committee } = this.#parts;
    if (committee === undefined || (state !== 'running' && state !== 'stopping')) return [];
    const heard = membership
      .idsOf(committee)
      .filter((id) => attendance.reportOf(id)?.number === number && attendance.silenceMs(id) < silenceMsMax);
    return [...new Set(heard.flatMap((id) => attendance.waitOf(id) ?? []))];
  }

  add(scenarioName: string, text: string, summary: TrainingFile | null): TrainingEntry {
    const { list, files, membership } = this.#parts;
    const number = list.trainings.length + 1;
    if (number > trainingsMax) {
      throw new OperationDeclined('tooMany', `a network runs at most ${trainingsMax} trainings: deploy a new one`);
    }
    const training: TrainingEntry = {
      number,
      name: scenarioName,
      // A registrar that has lost the list makes the same first training again, so that its peers' lists continue it.
      id: hash('sha256', number === 1 ? membership.networkKey + text : randomBytes(32)).slice(0, 32),
      state: 'queued',
      scenario: files.putInput('scenario.json', text),
      summary,
      decliners: [],
      round: null,
      reason: null,
      files: [],
    };
    return this.#publish(number === 1 ? training : this.#withFreeName(training));
  }

  #withFreeName(training: TrainingEntry): TrainingEntry {
    const { list, files } = this.#parts;
    const isTaken =
      list.trainings.some(({ name }) => name === training.name) || existsSync(files.modelFolder(training));
    return isTaken ? this.#withFreeName({ ...training, name: `${training.name}-${training.number}` }) : training;
  }

  #publish(training: TrainingEntry): TrainingEntry {
    const { number, name, state, reason } = training;
    this.#parts.list.publish(training);
    const line = `training ${number} (${name}): ${state}`;
    this.#parts.log.say(reason === null ? 'info' : 'warn', reason === null ? line : `${line}: ${reason}`);
    return training;
  }

  /** A training that was stopped in the meantime stays so. */
  #change(number: number, change: Partial<TrainingEntry>): TrainingEntry {
    const training = present(this.#parts.list.numbered(number), `training ${number}`);
    return hasEnded(training) ? training : this.#publish({ ...training, ...change });
  }

  /** Lets the nodes load a training. */
  announce(number: number, summary: TrainingFile | null): void {
    if (this.#parts.list.numbered(number)?.state === 'queued') this.#change(number, { state: 'preparing', summary });
  }

  /** Ends a training that cannot begin. One that has begun keeps its records, because its nodes may be mended. */
  fail(number: number, reason: string): void {
    const training = this.#parts.list.numbered(number);
    if (training === undefined || hasBegun(training)) return;
    this.#change(number, { state: 'failed', reason: abridged(reason, reasonLengthMax) });
  }

  stop(training: TrainingEntry, isForced: boolean): TrainingEntry {
    const isAtOnce = isForced || !hasBegun(training);
    return this.#change(training.number, isAtOnce ? { state: 'stopped', decliners: [] } : { state: 'stopping' });
  }

  /** Waits for the nodes of a training, and then lets it begin or fail. */
  async begin(number: number, nodes: readonly NodeId[], signal: AbortSignal): Promise<void> {
    const { list, attendance } = this.#parts;
    const deadlineMs = performance.now() + loadingMsMax;
    while (!signal.aborted && list.numbered(number)?.state === 'preparing') {
      const declined = attendance.declinesOf(number).map(({ node }) => node);
      const unheard = nodes.filter((node) => attendance.reportOf(node)?.number !== number && !declined.includes(node));
      this.#waitsFor = this.#awaited(unheard, number, performance.now() > deadlineMs);
      const failure = this.#whyHopeless(declined) ?? this.#whyNoMajority(nodes, declined);
      if (this.#waitsFor.length > 0) await pause(0, signal);
      else if (failure === undefined) this.#change(number, { state: 'running', decliners: declined });
      else this.fail(number, failure);
    }
    this.#waitsFor = [];
  }

  /** Invited sites join hours apart, so the first training waits for each one that is not removed. */
  #awaited(unheard: readonly NodeId[], number: number, isLate: boolean): NodeId[] {
    const { membership, attendance } = this.#parts;
    const listed = new Set([...new Set(unheard.map(roleOf))].flatMap((role) => membership.idsOf(role)));
    const isLoading = (node: NodeId): boolean => !isLate && attendance.silenceMs(node) < silenceMsMax;
    return unheard.filter((node) => listed.has(node) && (number === 1 || isLoading(node)));
  }

  #whyHopeless(declined: readonly NodeId[]): string | undefined {
    const { membership } = this.#parts;
    for (const role of new Set(declined.map(roleOf))) {
      const members = membership.peers.filter(({ id }) => roleOf(id) === role);
      const willing = members.filter(({ id }) => !declined.includes(id));
      if (willing.length === 0) return `every ${role} has declined it`;
    }
    return undefined;
  }

  /** A training begins with the committee that it was submitted for. */
  #whyNoMajority(nodes: readonly NodeId[], declined: readonly NodeId[]): string | undefined {
    const { membership, committee } = this.#parts;
    if (committee === undefined) return undefined;
    const seated = nodes.filter((node) => roleOf(node) === committee);
    const listed = seated.filter((node) => membership.idsOf(committee).includes(node));
    if (2 * listed.length <= seated.length) return `too many of its ${committee}s were removed: submit it again`;
    const willing = listed.filter((node) => !declined.includes(node));
    return 2 * willing.length <= seated.length ? `too many ${committee}s have declined it` : undefined;
  }

  /** The registrar's actor has learned the end. Until this is signed, the committee can tell it again after a kill. */
  async finish(number: number, { phase, round, reason: why }: WorkState): Promise<void> {
    const { files, log } = this.#parts;
    files.stageResults(number);
    const results = await files.describeStaged(number);
    const reason = why === undefined ? null : abridged(why, reasonLengthMax);
    const state = phase === 'stopped' ? 'stopped' : 'finished';
    const training = this.#change(number, { state, round, reason, files: results, decliners: [] });
    if (!files.releaseStaged(training)) return;
    log.say('info', `the model of training ${number} is in ${files.modelFolder(training)}`);
  }
}
