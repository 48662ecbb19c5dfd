/** Describes what programs received and did, in the terms of their protocols and with the lines of their source. */
import { parseNodeId } from '../../../kernel/ids.ts';
import { interruptedKind } from '../../../kernel/storage/saves.ts';
import type { Micros } from '../../../kernel/time.ts';
import { loggedFieldsIn, logKind } from '../../../kernel/user-code/program-lines.ts';
import type { Activity, Deed, Statement, Wait, Write } from '../../../programs/causes/activity.ts';
import { findOwnWait, type Writes } from '../../../programs/causes/writes.ts';
import { quote, type Span, type Traffic } from '../../../programs/wire/traffic.ts';
import { observationWords } from '../step-words.ts';
import { fateOf } from './fault-moments.ts';
import type { FaultWatch, DisruptedMessage } from './fault-watch.ts';
import { belongsTo, contentOf, type DataChange } from './program-changes.ts';
import type { FollowedPrograms } from './program-watch.ts';
import { formatShortList } from './step-moments.ts';

/** What is known of how the writes of programs were delivered. */
export interface DeliverySources {
  readonly programs: FollowedPrograms;
  /** The messages that a fault or the network disrupted. */
  readonly messages: readonly DisruptedMessage[];
  readonly hits: FaultWatch;
  /** When the failure was complete. */
  readonly endAt: Micros;
  /** The bytes that left their nodes. */
  readonly traffic?: Traffic | undefined;
}

/** The most characters for a received message that its sender's step already shows in full. */
const reminderLettersMax = 36;

const connectionVerbs = {
  connect: 'connects to',
  close: 'closes its connection to',
  reset: 'resets its connection to',
};

const describePlace = (wait: Wait | undefined): string => (wait === undefined ? '' : ` at ${wait.origin.ownPlace}`);

/**
 * Whether a line only says that a request came or was answered, as Fastify's lines do. The story already shows that.
 */
function isAccessLog(line: string): boolean {
  const fields = loggedFieldsIn(line) ?? {};
  return ('req' in fields || 'res' in fields) && !('err' in fields);
}

/** Whether two spans share a byte. */
const overlaps = (a: Span, b: Span): boolean =>
  a.connection === b.connection && a.toClient === b.toClient && a.start < b.end && b.start < a.end;

/**
 * A key that is equal for repeats of a change. It uses the sender's role, because a retry may go through another node
 * of that role.
 */
function repeatKeyOf(change: DataChange): string {
  const { deed } = change;
  const receiver = deed.type === 'write' ? deed.to : deed.activity.node;
  return `${parseNodeId(deed.activity.node)?.role} ${receiver} ${contentOf(change)}`;
}

/** The words for the activities of one story. */
export class ActivityDescriber {
  readonly #written: Writes;
  readonly #sources: DeliverySources;
  readonly #changes: readonly DataChange[];

  /** `changes` are the changes of data that the failure is about. */
  constructor(sources: DeliverySources, changes: readonly DataChange[]) {
    this.#written = sources.programs.written;
    this.#sources = sources;
    this.#changes = changes;
  }

  /** Describes an activity's input; empty if there is nothing to say. */
  describeInput({ words, received }: Activity, isSenderShown = false): string {
    if (received === undefined) return words;

    const { span, from } = received;
    const content = this.#describeSpan(span, isSenderShown ? reminderLettersMax : undefined);
    const isSenderClear = from === undefined || (isSenderShown && this.#changes.length > 0);
    return isSenderClear ? `receives ${content}` : `receives ${content} from ${from}`;
  }

  /**
   * Says at which `await` the activities of a step resume, unless the step's other words already name a source line.
   */
  describeResumption(stepActivities: readonly Activity[]): string[] {
    const resumed = stepActivities.findLast(({ resumes }) => resumes !== undefined);
    if (
      resumed === undefined ||
      stepActivities.some(({ words }) => words === `timer set at ${resumed.resumes} fires`)
    ) {
      return [];
    }

    const hasSource = (deed: Deed): boolean => deed.type === 'write' && this.#written.findSource(deed) !== undefined;
    if (this.#changes.length > 0 && stepActivities.some(({ deeds }) => deeds.some(hasSource))) return [];
    return [`step ${(resumed.waiter ?? resumed.trigger)?.sequence} resumes at ${resumed.resumes}`];
  }

  describeDeed(deed: Deed): string[] {
    switch (deed.type) {
      case 'answer':
        return [];
      case 'file': {
        const { words, isDone, erased } = deed;
        const call = `calls ${words}${isDone ? '' : ' (still pending)'}`;
        if (erased === undefined) return [call];
        const erasure = `ERASES "${erased.value}" from ${erased.paths.join(' and ')}`;
        return [call, this.#written.traffic.masker.maskText(erasure)];
      }
      case 'write':
        return [this.#describeWrite(deed)];
      case 'statement': {
        const { text, wait, result = 'never returns' } = deed;
        const action = `runs ${this.#markRepeat(deed)}${quote(text)}${describePlace(findOwnWait(wait))}`;
        return [result === '' ? action : `${action}: ${quote(result).slice(1, -1)}`];
      }
      case 'record':
        if (deed.kind === interruptedKind) return [`is stopped ${String(deed.data['where'])}`];
        if (this.#changes.length > 0 && deed.kind === logKind && isAccessLog(String(deed.data['line']))) return [];
        return [observationWords(deed.kind, this.#written.traffic.masker.maskValue(deed.data))];
      default:
        return [`${connectionVerbs[deed.type]} ${deed.peer}${describePlace(findOwnWait(deed.wait))}`];
    }
  }

  #describeSpan(span: Span, lettersMax?: number): string {
    return this.#written.traffic.describe(span, lettersMax, (message) =>
      this.#changes.some((change) => belongsTo(change, span, message)),
    );
  }

  #describeWrite(write: Write): string {
    const { to, span } = write;
    const content = this.#markRepeat(write) + this.#describeSpan(span);
    const place = describePlace(this.#written.findSource(write));
    const verb = to === undefined && span.toClient ? 'answers' : 'sends';
    return `${verb} ${content}${to === undefined ? '' : ` to ${to}`}${place}${this.#describeFate(write)}`;
  }

  /** Marks a change that a node of the same role has made before, for the same receiver. */
  #markRepeat(deed: Write | Statement): string {
    const index = this.#changes.findIndex((change) => change.deed === deed);
    const earlier = this.#changes.slice(0, Math.max(0, index));
    return earlier.some((change) => repeatKeyOf(change) === repeatKeyOf(this.#changes[index]!)) ? 'AGAIN ' : '';
  }

  /**
   * Whether a write has left its node. A step that waits for its disk takes time, and its later output is lost if the
   * node dies meanwhile.
   */
  #hasLeft({ to, span, receiver }: Write): boolean {
    const { programs, traffic } = this.#sources;
    if (to !== undefined) return receiver !== undefined || traffic?.messagesIn(span).length !== 0;
    return receiver?.deeds.every((deed) => deed.type !== 'answer' || programs.answered.has(deed.call)) ?? false;
  }

  #describeFate(write: Write): string {
    const { span, receiver, activity } = write;
    const { hits, messages, endAt } = this.#sources;
    if (!this.#hasLeft(write)) {
      const death = hits.strikes.find(
        ({ isDeath, node, after }) => isDeath && node === activity.node && after >= activity.sequence,
      );
      if (death !== undefined && death.at <= endAt) {
        return `, which NEVER LEAVES (fault ${death.fault} stops the node first)`;
      }
    }

    const disrupted = messages.filter((message) => message.span !== undefined && overlaps(message.span, span));
    const faults = formatShortList(disrupted.flatMap((message) => [...message.faults]));
    if (receiver === undefined && disrupted.length > 0) return `, which NEVER ARRIVES${faults && ` (fault ${faults})`}`;
    if (faults === '') return '';
    return ` (${fateOf(disrupted[0]!) === 'altered' ? 'altered' : 'delayed'} by fault ${faults})`;
  }
}
