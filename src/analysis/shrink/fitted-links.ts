/**
 * Replaces two faults of the network by the smallest `link` fault that covers the messages that both have hit.
 *
 * A deep failure survives few changes of timing, and a trial for each pair would take too long. So the mergers are
 * ranked by the messages of the failing run whose fate they change, and only the mildest are tried.
 */
import type { Fault, Selection } from '../../faults/faults.ts';
import { frameIdentityText, type Frame } from '../../host/frames.ts';
import { inIdOrder, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Witness } from '../../simulator/watching/recorder.ts';
import type { Smallest } from './smallest.ts';
import { startOf } from './spans.ts';

/** So few faults are easier to read as they are. */
const faultsMin = 4;
/** A fault is merged with one of this many that follow it. */
const neighboursMax = 12;
/** A merged fault begins this long before its first message, and ends this long after its last. */
const marginUs = 1_000;
/** Later messages are not noted. */
const messagesMax = 50_000;
/** The pass ends after this many vain trials in a row for each fault of the network. */
const trialsPerFault = 2;

interface SentMessage extends Pick<Frame, 'from' | 'to' | 'kind'> {
  readonly atUs: Micros;
  /** The ids of the faults that hit it. */
  readonly faults: Set<string>;
  isLost: boolean;
}

interface Merger {
  /** It has the id of one of the two. */
  readonly fault: Fault;
  readonly removedId: string;
  /** The messages that it hits in addition. Giving some another harm counts as one more. */
  readonly changedMessages: number;
}

class Traffic implements Witness {
  readonly messages = new Map<string, SentMessage>();
  #nowUs = 0;

  input(_step: number, at: Micros): void {
    this.#nowUs = at;
  }

  command(_step: number, _node: NodeId, _command: unknown, frame: Frame | undefined): void {
    if (frame === undefined || this.messages.size >= messagesMax) return;
    const { from, to, kind } = frame;
    this.messages.set(frameIdentityText(frame), {
      from,
      to,
      kind,
      atUs: this.#nowUs,
      faults: new Set(),
      isLost: false,
    });
  }

  hit(_at: Micros, _node: NodeId, fault: string, what: string, frame: Frame | undefined): void {
    const message = frame && this.messages.get(frameIdentityText(frame));
    if (message === undefined) return;
    message.faults.add(fault);
    message.isLost ||= what === 'loss' || what === 'cut';
  }

  observed(): void {}

  fate(): void {}
}

/** The pass that merges pairs of network faults, until no merger keeps the failure or few faults are left. */
export async function fitLinks(smallest: Smallest): Promise<void> {
  const tried = new Set<string>();
  let hasMerged = true;
  while (hasMerged && smallest.scenario.faults.length > faultsMin) hasMerged = await mergeOnce(smallest, tried);
}

async function mergeOnce(smallest: Smallest, tried: Set<string>): Promise<boolean> {
  const { scenario, finding } = await smallest.observed();
  const networkFaults = scenario.faults.filter(
    (fault) => ['link', 'partition'].includes(fault.effect.kind) && startOf(fault) !== undefined,
  );
  if (networkFaults.length < 2) return false;
  const traffic = new Traffic();
  const virtualTimeMaxUs = Math.min(finding.at + 1, smallest.trials.horizonUs ?? Infinity, scenario.virtualTimeMaxUs);
  await smallest.trials.execute({ ...scenario, virtualTimeMaxUs }, traffic);
  const mergers = fittedMergers(networkFaults, [...traffic.messages.values()]);
  for (const { fault, removedId } of mergers.slice(0, trialsPerFault * networkFaults.length)) {
    const key = JSON.stringify([fault, removedId]);
    if (tried.has(key)) continue;
    tried.add(key);
    const rest = scenario.faults.filter(({ id }) => id !== removedId);
    if (await smallest.offerFaults(rest.map((other) => (other.id === fault.id ? fault : other)))) return true;
  }
  return false;
}

/** The mildest first. The messages are in the order of time. */
function fittedMergers(faults: readonly Fault[], messages: readonly SentMessage[]): Merger[] {
  const mergers = faults.flatMap((one, place) =>
    faults
      .slice(place + 1, place + 1 + neighboursMax)
      .flatMap((other) => [
        fitMerger(one, other, messages),
        ...(harmOf(one) === harmOf(other) ? [] : [fitMerger(other, one, messages)]),
      ]),
  );
  return mergers.filter((merger) => merger !== undefined).sort((a, b) => a.changedMessages - b.changedMessages);
}

const harmOf = ({ effect }: Fault): string => (effect.kind === 'link' ? JSON.stringify(effect.link) : effect.kind);
const selectionOf = (nodes: ReadonlySet<NodeId>): Selection => ({ kind: 'nodes', nodes: inIdOrder([...nodes]) });

/** The merger that does the harm of `kept`. */
function fitMerger(kept: Fault, other: Fault, messages: readonly SentMessage[]): Merger | undefined {
  const { effect } = kept;
  const hit = messages.filter(({ faults }) => faults.has(kept.id) || faults.has(other.id));
  if (effect.kind !== 'link' || hit.length === 0) return undefined;
  const valuesOf = (field: 'from' | 'to' | 'kind'): Set<string> => new Set(hit.map((message) => message[field]));
  const senders = valuesOf('from');
  const receivers = valuesOf('to');
  const kinds = valuesOf('kind');
  const fromUs = Math.max(0, hit[0]!.atUs - marginUs);
  const toUs = hit.at(-1)!.atUs + marginUs;
  const covered = messages.filter(
    ({ atUs, from, to, kind }) =>
      atUs >= fromUs && atUs <= toUs && senders.has(from) && receivers.has(to) && kinds.has(kind),
  );
  const changed = covered.filter(({ faults, isLost }) => !isLost && !faults.has(kept.id) && !faults.has(other.id));
  const links = { from: selectionOf(senders), to: selectionOf(receivers), messages: [...kinds].sort() };
  return {
    fault: { ...kept, trigger: { kind: 'time', atUs: fromUs }, effect: { ...effect, ...links, forUs: toUs - fromUs } },
    removedId: other.id,
    changedMessages: changed.length + Number(harmOf(kept) !== harmOf(other)),
  };
}
