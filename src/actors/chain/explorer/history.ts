/**
 * What the observations of a run say about its chain. Of a Byzantine node only proposals and votes are kept. A field of
 * the wrong type reads as 0 or as empty text.
 */
import type { ViewObservation } from '../../../authoring/actors/system-view.ts';
import { readIntegerField, readTextField } from '../../../authoring/actors/view-fields.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { ensureEntry } from '../../../kernel/collections/maps.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { eventWords } from '../../../protocols/chain/ledger/events.ts';
import { signersOf, validatorsMax, type Digest } from '../../../protocols/chain/simplex/votes.ts';

export type Moment = Pick<ViewObservation, 'at' | 'sequence'>;
export type SeenMember = { readonly node: NodeId; readonly power: number };
export type SeenEpoch = { readonly epoch: number; readonly members: readonly SeenMember[]; readonly entered: Moment };
export type SeenVote = Moment & { readonly vote: string; readonly digest: Digest };
/** `signers` are those of the first copy; other validators may have collected other votes. */
export type SeenCertificate = SeenVote & { readonly signers: readonly number[]; readonly holders: Set<NodeId> };

/** A block as one view knows it. `parent` is a view. A Byzantine leader may send a proposal without observing it. */
export type SeenBlock = { readonly digest: Digest; parent: number; proposal?: ViewObservation };

export type SeenView = {
  readonly epoch: number;
  readonly view: number;
  entered?: Moment & { readonly leader: NodeId };
  readonly blocks: Map<Digest, SeenBlock>;
  readonly votes: Map<NodeId, SeenVote[]>;
  readonly certificates: SeenCertificate[];
  readonly refusals: ViewObservation[];
};

export type FinalBlock = {
  readonly digest: Digest;
  readonly height: number;
  readonly epoch: number;
  readonly view: number;
  readonly first: ViewObservation;
  readonly holders: Set<NodeId>;
};

export const viewKey = (epoch: number, view: number): string => `${epoch}/${view}`;

function membersIn(members: Value | undefined): SeenMember[] {
  const list = Array.isArray(members) ? (members as readonly (ValueMap | null)[]) : [];
  return list
    .slice(0, validatorsMax)
    .map((member) => ({ node: readTextField(member ?? {}, 'node'), power: readIntegerField(member ?? {}, 'power') }));
}

export class History {
  readonly byzantine: ReadonlySet<NodeId>;
  readonly epochs = new Map<number, SeenEpoch>();
  readonly views = new Map<string, SeenView>();
  readonly finals = new Map<Digest, FinalBlock>();
  /** The highest final block of each validator. */
  readonly heights = new Map<NodeId, number>();
  /** Each event of the ledger once, by its block and its index there. */
  readonly events = new Map<string, ViewObservation>();
  /** The first report of each validator's double vote in a view. */
  readonly doubleVotes = new Map<string, ViewObservation>();
  readonly proofs: ViewObservation[] = [];

  constructor(byzantine: ReadonlySet<NodeId>) {
    this.byzantine = byzantine;
  }

  observe(observation: ViewObservation): void {
    const { kind, node, data } = observation;
    if (kind === 'vote-cast') this.#vote(observation);
    else if (kind === 'block-proposed') this.#blockOf(data).proposal ??= observation;
    else if (!this.byzantine.has(node)) this.#observeHonest(observation);
  }

  #observeHonest(observation: ViewObservation): void {
    const { kind, node, data, at, sequence } = observation;
    const epoch = readIntegerField(data, 'epoch');
    const view = readIntegerField(data, 'view');
    const height = readIntegerField(data, 'height');
    if (kind === 'certificate-accepted') this.#certificate(observation);
    else if (kind === 'view-entered') {
      this.#viewOf(data).entered ??= { at, sequence, leader: readTextField(data, 'leader') };
    } else if (kind === 'proposal-refused') this.#viewOf(data).refusals.push(observation);
    else if (kind === 'proof-verified' || kind === 'proof-refused' || kind === 'head-refused') {
      this.proofs.push(observation);
    } else if (kind === 'double-vote-found') {
      ensureEntry(this.doubleVotes, `${viewKey(epoch, view)}/${readTextField(data, 'accused')}`, () => observation);
    } else if (kind === 'epoch-entered') {
      ensureEntry(this.epochs, epoch, () => ({
        epoch,
        members: membersIn(data['members']),
        entered: { at, sequence },
      }));
    } else if (kind === 'block-finalized') {
      const digest = readTextField(data, 'digest');
      ensureEntry(this.finals, digest, () => ({
        digest,
        height,
        epoch,
        view,
        first: observation,
        holders: new Set<string>(),
      })).holders.add(node);
      this.heights.set(node, Math.max(height, this.heights.get(node) ?? 0));
      // The votes of this view may be missing, as in a live run whose journals were cut.
      const { blocks } = this.#viewOf(data);
      ensureEntry(blocks, digest, () => ({ digest, parent: -1 }));
    } else if (Object.hasOwn(eventWords, kind) && 'index' in data) {
      ensureEntry(this.events, `${height}/${readIntegerField(data, 'index')}`, () => observation);
    }
  }

  #viewOf(data: ValueMap): SeenView {
    const epoch = readIntegerField(data, 'epoch');
    const view = readIntegerField(data, 'view');
    return ensureEntry(this.views, viewKey(epoch, view), () => ({
      epoch,
      view,
      blocks: new Map(),
      votes: new Map(),
      certificates: [],
      refusals: [],
    }));
  }

  #blockOf(data: ValueMap): SeenBlock {
    const digest = readTextField(data, 'digest');
    return ensureEntry(this.#viewOf(data).blocks, digest, () => ({ digest, parent: readIntegerField(data, 'parent') }));
  }

  #vote({ node, data, at, sequence }: ViewObservation): void {
    const vote = readTextField(data, 'vote');
    const digest = vote === 'nullify' ? '' : this.#blockOf(data).digest;
    const votes = ensureEntry(this.#viewOf(data).votes, node, (): SeenVote[] => []);
    if (!votes.some((cast) => cast.vote === vote && cast.digest === digest)) votes.push({ vote, digest, at, sequence });
  }

  #certificate({ node, data, at, sequence }: ViewObservation): void {
    const vote = readTextField(data, 'vote');
    const block = vote === 'nullify' ? undefined : this.#blockOf(data);
    const digest = block?.digest ?? '';
    const { certificates } = this.#viewOf(data);
    const bitmap = data['signers'];
    const known = certificates.find((one) => one.vote === vote && one.digest === digest);
    if (known !== undefined) return void known.holders.add(node);
    // A quorum's word on the parent goes before that of a single voter.
    if (block !== undefined) block.parent = readIntegerField(data, 'parent');
    const signers = bitmap instanceof Uint8Array ? signersOf(bitmap.subarray(0, validatorsMax / 8)) : [];
    certificates.push({ vote, digest, at, sequence, signers, holders: new Set([node]) });
  }
}
