/**
 * All journals of a live run, folded side by side in order of time.
 *
 * Each incarnation must issue the commands in its journal, and every received frame must follow from its sender's
 * inputs: its identity and sending step are looked up among the frames that folding produced. A frame that a killed
 * node had no time to journal counts as sent, because its step had been taken.
 */
import { frameIdentityText } from '../../host/frames.ts';
import type { NodeSpecification } from '../../host/node.ts';
import { InvariantViolation } from '../../kernel/assert.ts';
import { encode } from '../../kernel/codec.ts';
import type { Message } from '../../kernel/contract.ts';
import type { DrawKey } from '../../kernel/draws.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Sha256 } from '../../kernel/storage/blobs.ts';
import type { InputTaken, LifeBegun } from '../../live/node/host/journal-entry.ts';
import type { PlacedEntry } from '../../live/node/storage/merged-journals.ts';
import { FoldedLife, type HearCommand } from './folded-life.ts';

export type HearCommandOf = (
  life: Pick<PlacedEntry, 'node' | 'incarnation'>,
  ...heard: Parameters<HearCommand>
) => void;

interface Following {
  readonly life: FoldedLife;
  /** Inputs so far. */
  inputs: number;
  /** What the latest step threw; then nothing but the end may follow. */
  thrown: string;
}

export class FoldedRun {
  readonly #cast: ReadonlyMap<NodeId, NodeSpecification>;
  readonly #root: DrawKey;
  readonly #sha256: Sha256;
  readonly #hear: HearCommandOf;
  readonly #lives = new Map<string, Following>();
  /** The step that sent each frame, by the frame's identity. */
  readonly #sent = new Map<string, number>();

  /** `hear` is called for each command of each incarnation. */
  constructor(
    cast: ReadonlyMap<NodeId, NodeSpecification>,
    root: DrawKey,
    sha256: Sha256,
    hear: HearCommandOf = () => {},
  ) {
    this.#cast = cast;
    this.#root = root;
    this.#sha256 = sha256;
    this.#hear = hear;
  }

  /** The incarnation that an already processed entry belongs to. */
  lifeOf({ node, incarnation }: PlacedEntry): FoldedLife | undefined {
    return this.#lives.get(`${node}#${incarnation}`)?.life;
  }

  /** Processes the next entry; returns a message if it does not follow from the earlier ones. */
  take(placed: PlacedEntry): string | undefined {
    const { node, incarnation, entry } = placed;
    if (entry.entry === 'life') return this.#begin(placed, entry);
    const following = this.#lives.get(`${node}#${incarnation}`);
    if (following === undefined) {
      return placeOf(placed, 0, `its journal does not begin with a life, but with ${entry.entry}`);
    }
    const difference = this.#follow(following, placed);
    return difference === undefined ? undefined : placeOf(placed, Math.max(0, following.inputs - 1), difference);
  }

  #begin(placed: PlacedEntry, life: LifeBegun): string | undefined {
    const { node, incarnation } = placed;
    const first = this.#cast.get(node);
    if (first === undefined) return `${node} has a journal, and the scenario has no such node`;
    const specification = [first, ...(first.versions ?? [])].find(({ role }) => role.versionFile === life.version);
    if (specification === undefined) return placeOf(placed, 0, `the scenario has no upgrade to ${life.version}`);
    const configuration = toHex(this.#sha256(encode(specification.config)));
    if (life.configuration !== configuration) {
      const words = 'its configuration does not match the scenario, data and roster';
      return placeOf(
        placed,
        0,
        `${words}: the configuration's digest is ${life.configuration} in its journal, and ${configuration} now`,
      );
    }
    const hear: HearCommand = (command, generation, frame) => {
      if (frame !== undefined) this.#sent.set(frameIdentityText(frame), frame.cause);
      this.#hear(placed, command, generation, frame);
    };
    const key = `${node}#${incarnation}`;
    if (this.#lives.has(key)) return placeOf(placed, 0, 'its journal begins a second time');
    this.#lives.set(key, { life: new FoldedLife(specification, life, this.#root, hear), inputs: 0, thrown: '' });
    return undefined;
  }

  #follow(following: Following, { node, entry }: PlacedEntry): string | undefined {
    if (following.thrown !== '') {
      return entry.entry === 'end'
        ? undefined
        : `its step throws "${following.thrown}", and the journal goes on with ${entry.entry}`;
    }
    if (entry.entry !== 'input') return following.life.compare(entry);
    if (entry.number !== following.inputs) {
      return `the journal goes on with input ${entry.number}: those between are missing`;
    }
    following.inputs += 1;
    try {
      return this.#withoutSender(node, entry) ?? following.life.take(entry);
    } catch (error) {
      if (!(error instanceof InvariantViolation)) throw error;
      following.thrown = error.message;
      return undefined;
    }
  }

  /** Checks the origin of a received message; returns the problem, if any. */
  #withoutSender(to: NodeId, { input: { event }, frame, cause }: InputTaken): string | undefined {
    if (frame === undefined) return undefined;
    const from = String(event['from']);
    const identity = frameIdentityText({ from, to, kind: (event['message'] as Message).kind, ...frame });
    const step = this.#sent.get(identity);
    if (step === undefined) return `it holds the frame "${identity}", which no node sent`;
    const isItsCause = cause?.node === from && cause.incarnation === frame.incarnation && cause.number === step;
    if (isItsCause) return undefined;
    return `it holds the frame "${identity}" as said in input ${cause?.number} of ${cause?.node}, and input ${step} of ${from} sent it`;
  }
}

function placeOf({ node, incarnation }: PlacedEntry, event: number, words: string): string {
  return `${node}, life ${incarnation}, input ${event}: ${words}`;
}
