/** Writes the log of a live node: observations of its actor, connections, and frames sent and received. */
import { frameIdentityText } from '../../../host/frames.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { valueToJson } from '../../../platform/json-value.ts';
import type { InputTaken, JournalEntry } from '../../node/host/journal-entry.ts';
import type { NodeWatcher } from '../../node/host/watcher.ts';
import type { NodeLog } from './node-log.ts';

/** The identity of the frame that brought an input; undefined where none did. */
export function frameOfInput(node: NodeId, { input: { event }, frame }: InputTaken): string | undefined {
  return frame === undefined
    ? undefined
    : frameIdentityText({ ...frame, from: String(event['from']), to: node, kind: event.type });
}

/** Maximum number of different warnings that are counted; further ones are texts that a hostile peer invents. */
const warningsMax = 1_000;
/** Maximum number of peers whose lost connection is remembered. */
const lostPeersMax = 1_000;
/** Maximum number of senders for whom the same observation is logged. */
const sendersMax = 1_000;

/** Decides at which level the lines about incarnations and connections are logged. */
export interface LinkLog {
  began(line: string): void;
  up(peer: string, line: string): void;
  down(peer: string, line: string): void;
}

/** Until a link is up again, its further failures are logged at level `debug`. */
function everyChangeIn(log: Pick<NodeLog, 'say'>): LinkLog {
  const lostPeers = new Set<string>();
  return {
    began: (line) => log.say('info', line),
    up(peer, line) {
      lostPeers.delete(peer);
      log.say('info', line);
    },
    down(peer, line) {
      log.say(lostPeers.has(peer) ? 'debug' : 'info', line);
      if (lostPeers.size >= lostPeersMax) lostPeers.clear();
      lostPeers.add(peer);
    },
  };
}

/** By kind, the level of the observations that are not logged at level `info`. */
type KindLevels = ReadonlyMap<string, 'debug' | 'warn' | 'error'>;

export class LogWatcher implements NodeWatcher {
  readonly #log: Pick<NodeLog, 'takes' | 'say'>;
  readonly #node: NodeId;
  readonly #isConfidential: boolean;
  readonly #logged: readonly string[];
  #incarnation = 0;
  /** The input of the current step. */
  #input: InputTaken | undefined;
  /** The last observation of each kind, and the senders whose messages have led to it. */
  readonly #noted = new Map<string, { readonly words: string; readonly senders: Set<string> }>();
  /** The number of times that each warning occurred. */
  readonly #warnings = new Map<string, number>();
  readonly #links: LinkLog;
  readonly #levels: KindLevels;

  constructor(
    log: Pick<NodeLog, 'takes' | 'say'>,
    node: NodeId,
    isConfidential: boolean = false,
    logged: readonly string[] = [],
    links: LinkLog = everyChangeIn(log),
    levels: KindLevels = new Map(),
  ) {
    this.#levels = levels;
    this.#links = links;
    this.#logged = logged;
    this.#log = log;
    this.#isConfidential = isConfidential;
    this.#node = node;
  }

  readonly settled = (): void => {
    this.#input = undefined;
  };

  readonly wrote = (entry: JournalEntry): void => {
    switch (entry.entry) {
      case 'life':
        this.#incarnation = entry.incarnation;
        return this.#links.began(`life ${entry.incarnation} begins`);
      case 'input':
        this.#input = entry;
        return this.#tellInput(entry);
      case 'sent':
        return this.#tellSent(entry);
      case 'observed':
        return this.#tellObserved(entry);
      case 'fate':
        if (!this.#log.takes('debug')) return;
        return this.#log.say('debug', `frame ${entry.fate}`, { frame: frameIdentityText(entry.frame) });
      case 'rejected':
        // A carriage repeats pieces as a matter of course. The metrics count them.
        if (entry.reason === 'pieceLost' || entry.reason === 'pieceRepeated') return;
        // The transport logs peers with another version itself, once and in more detail.
        return entry.reason === 'version' ? undefined : this.#warn(`turned away: ${entry.reason}`);
      default:
        return undefined; // The log omits all other entries of the journal.
    }
  };

  #tellInput(entry: InputTaken): void {
    const { event } = entry.input;
    const peer = typeof event['peer'] === 'string' ? event['peer'] : '';
    if (event.type === 'linkUp') return this.#links.up(peer, `connected to ${peer}`);
    if (event.type === 'linkDown') {
      return this.#links.down(peer, `no connection to ${peer} any more: ${String(event['reason'])}`);
    }
    if (event.type === 'saveFailed') return this.#warn(`a record was not saved: ${String(event['reason'])}`);
    if (event.type === 'computeFailed') {
      return this.#warn(`${String(event['task'])} was not computed: ${String(event['reason'])}`);
    }
    if (!this.#log.takes('debug')) return;
    const frame = frameOfInput(this.#node, entry);
    this.#log.say('debug', `took ${event.type}`, frame === undefined ? {} : { frame });
  }

  #tellSent({ to, key, occurrence, message: { kind } }: Extract<JournalEntry, { entry: 'sent' }>): void {
    if (!this.#log.takes('debug')) return;
    const frame = { from: this.#node, incarnation: this.#incarnation, to, kind, key, occurrence };
    this.#log.say('debug', `sent ${kind}`, { frame: frameIdentityText(frame) });
  }

  /**
   * The host's own observations, repeated ones of an actor, and private ones of a confidential role are logged at level
   * `debug`.
   */
  #tellObserved({ kind, data }: Extract<JournalEntry, { entry: 'observed' }>): void {
    const isPrivate = this.#isConfidential && !this.#logged.includes(kind);
    if (typeof data['warning'] === 'string' && !isPrivate) this.#warn(data['warning']);
    const levelOfNews = this.#levels.get(kind) ?? 'info';
    if (!this.#log.takes(levelOfNews)) return;
    const isNews = this.#note(kind, valueToJson(data));
    const level = kind.startsWith('world-') || !isNews || isPrivate ? 'debug' : levelOfNews;
    if (!this.#log.takes(level)) return;
    const frame = this.#input === undefined ? undefined : frameOfInput(this.#node, this.#input);
    this.#log.say(level, kind, { data, ...(frame === undefined ? {} : { frame }) });
  }

  /**
   * Remembers an observation, and returns whether it is news: it differs from the last one of its kind, or it follows
   * the message of a further sender. A server that observes the same for each of four updates thus logs four lines.
   */
  #note(kind: string, words: string): boolean {
    const sender = this.#input?.frame === undefined ? undefined : String(this.#input.input.event['from']);
    const last = this.#noted.get(kind);
    if (last?.words !== words) {
      this.#noted.set(kind, { words, senders: new Set(sender === undefined ? [] : [sender]) });
      return true;
    }
    if (sender === undefined || last.senders.has(sender) || last.senders.size >= sendersMax) return false;
    last.senders.add(sender);
    return true;
  }

  /**
   * Logs a warning at its first occurrence, the second, the fourth and so on, so that hostile input cannot
   * fill a disk.
   */
  #warn(message: string): void {
    if (this.#warnings.size >= warningsMax && !this.#warnings.has(message)) return;
    const count = (this.#warnings.get(message) ?? 0) + 1;
    this.#warnings.set(message, count);
    if (Number.isInteger(Math.log2(count))) this.#log.say('warn', message, { data: { times: count } });
  }
}
