/**
 * The starts of warm runs (scenario/warm), kept as plain values that later runs load in place of simulating them.
 *
 * It is a cache: a run is the same with and without it. A start is keyed by everything that determines it, which is the
 * scenario without its seed and its faults, and the nodes that join late.
 */
import { lateNodes } from '../faults/members.ts';
import { faultKindOf } from '../faults/registry.ts';
import type { SavedCoverage } from '../host/intent.ts';
import type { SignerPort } from '../host/ports.ts';
import { encode, type Value } from '../kernel/codec.ts';
import { toHex } from '../kernel/encoding/bytes.ts';
import { murmur128 } from '../kernel/hashing/murmur.ts';
import type { Prepared } from '../scenario/prepare.ts';
import { programsAmong } from '../scenario/programs/program-roles.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';
import { hasAttacker } from '../simulator/faults/attackers.ts';
import type { JudgedStart } from './judged-run.ts';

/** The state of a run at the end of its warm start. */
export interface SavedStart {
  readonly prepared: Prepared;
  readonly signer: SignerPort;
  readonly world: Value;
  readonly judged: JudgedStart;
  readonly coverage: SavedCoverage | undefined;
}

/** The place of one start in the cache. */
export interface StartSlot {
  readonly saved: SavedStart | undefined;
  /** Whether the cache has room for a start with this many inputs and bytes of blobs. */
  readonly fits: (size: StartSize) => boolean;
  readonly keep: (start: SavedStart, size: StartSize) => void;
}

export interface StartSize {
  readonly inputs: number;
  readonly blobBytes: number;
}

/**
 * The limit for all starts together. Starts are used in rotation, so a full cache keeps what it has: evicting would
 * make every run a miss.
 */
const sizeMax: StartSize = { inputs: 100_000, blobBytes: 256 * 1024 * 1024 };

export class WarmStarts {
  readonly #starts = new Map<string, SavedStart>();
  #supplies: readonly unknown[] = [];
  #size: StartSize = { inputs: 0, blobBytes: 0 };

  /**
   * The slot of a scenario's start; undefined where it shares none. `supplies` are the objects that determine a run
   * besides its scenario, such as its data files. The cache is cleared when they change.
   */
  slotOf(scenario: ResolvedScenario, supplies: readonly unknown[]): StartSlot | undefined {
    if (!sharesStart(scenario)) return undefined;
    if (supplies.some((one, place) => one !== this.#supplies[place])) {
      this.#starts.clear();
      this.#supplies = supplies;
      this.#size = { inputs: 0, blobBytes: 0 };
    }
    const { seed: _, faults, ...shared } = scenario;
    const key = toHex(murmur128(encode([shared as unknown as Value, lateNodes(faults)])));
    return {
      saved: this.#starts.get(key),
      fits: ({ inputs, blobBytes }) =>
        this.#size.inputs + inputs <= sizeMax.inputs && this.#size.blobBytes + blobBytes <= sizeMax.blobBytes,
      keep: (start, { inputs, blobBytes }) => {
        this.#starts.set(key, start);
        this.#size = { inputs: this.#size.inputs + inputs, blobBytes: this.#size.blobBytes + blobBytes };
      },
    };
  }
}

/**
 * A warm start cannot be shared if a fault acts during it. Nor is that of programs: each would take all its inputs again
 * within one step, which saves little and can look like a step that never ends.
 */
function sharesStart({ warm, faults, roles }: ResolvedScenario): boolean {
  return (
    warm !== undefined &&
    programsAmong(roles).length === 0 &&
    !hasAttacker(faults) &&
    !faults.some(
      ({ trigger, effect }) =>
        faultKindOf(effect).fromStart === true || (trigger.kind === 'time' && trigger.atUs < warm.untilUs),
    )
  );
}
