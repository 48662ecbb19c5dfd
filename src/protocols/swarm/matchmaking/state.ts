/** What a peer knows about groups, and the step in progress on which both leading.ts and seeking.ts work. */
import type { RecordCommand, RejectCommand, SendCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { CopyingStep } from '../../../kernel/step.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { Group, GroupRefused, MatchmakingMessage, Profile } from './messages.ts';
import type { GroupSizes, MatchmakingOptions } from './options.ts';
import type { Decision, Latest, Request } from './rules.ts';

/** What does not change while a peer runs. */
export type MatchmakingSetup = MatchmakingOptions &
  GroupSizes & {
    readonly self: NodeId;
    readonly incarnation: number;
    /**
     * All peers, `self` included, in one order that all share, such as that of their ids. The first that answers leads.
     */
    readonly peers: readonly NodeId[];
  };

export type Search = {
  readonly ticket: string;
  readonly step: number;
  readonly profile: Profile;
  /** Only this peer's answer counts. */
  readonly asked: NodeId;
  readonly silent: readonly NodeId[];
  /** Repeats of the request since the last sign of life. */
  readonly repeats: number;
  /** Null while the peer asks itself. */
  readonly repeatAt: Micros | null;
};

export type Matchmaking = {
  /** The peer to ask next. It never comes after this peer. */
  readonly leader: NodeId;
  /** The peers that are worth waiting for. */
  readonly expected: readonly NodeId[];
  readonly latest: Latest | null;
  readonly searches: number;
  readonly search: Search | null;
  /** As a leader: at most one request of each peer, in the order of the peers. */
  readonly requests: readonly Request[];
  readonly closeAt: Micros | null;
  readonly late: readonly NodeId[];
  readonly decisions: number;
  readonly decision: Decision | null;
  /** The earliest time for the next offers. */
  readonly offerAt: Micros;
};

/** How a search ends. `words` says why no group formed. */
export type MatchmakingOutcome =
  | { readonly type: 'formed'; readonly group: Group }
  | {
      readonly type: GroupRefused['reason'];
      readonly step: number;
      readonly peers: readonly NodeId[];
      readonly words: string;
    };

export type MatchmakingCommand = SendCommand | RecordCommand | RejectCommand;

/** One step of matchmaking. Its messages to the peer itself go to `own`, and never reach the network. */
export class MatchmakingStep extends CopyingStep<Matchmaking, MatchmakingMessage> {
  declare readonly commands: MatchmakingCommand[];
  readonly setup: MatchmakingSetup;
  outcome: MatchmakingOutcome | null = null;
  /** What the peer has sent to itself, and has yet to handle. */
  readonly own: MatchmakingMessage[] = [];

  constructor(setup: MatchmakingSetup, state: Matchmaking, mono: Micros) {
    super(state, { mono });
    this.setup = setup;
  }

  override send(to: NodeId, message: MatchmakingMessage): void {
    if (to === this.setup.self) this.own.push(message);
    else super.send(to, message);
  }

  /** Whether `a` is a known peer that comes before `b`. */
  precedes(a: NodeId, b: NodeId): boolean {
    const index = this.setup.peers.indexOf(a);
    return index >= 0 && index < this.setup.peers.indexOf(b);
  }

  /** The known peers among these, each once and in order. */
  ordered(peers: readonly NodeId[]): NodeId[] {
    const wanted = new Set(peers);
    return this.setup.peers.filter((peer) => wanted.has(peer));
  }
}
