/**
 * The search's corpus in memory. It counts how many runs have met each situation, keeps points that lead to the
 * situation, and chooses where the next branch begins. Rare situations get more energy, and so are chosen more often.
 *
 * After A. Ecoffet et al., "First return, then explore" (Go-Explore), Nature 590, 2021.
 */
import type { Micros } from '../../kernel/time.ts';
import { families } from './families.ts';
import { mixHash } from './hashes.ts';
import type { Path, Point } from './paths.ts';
import type { Random } from './random.ts';
import { familyTuning, tuning } from './tuning.ts';

/** One unit of coverage, with what the archive knows about it. coverage.ts computes the hashes. */
export interface Situation {
  readonly key: number;
  readonly family: number;
  /** The number of runs that have met the situation. */
  runs: number;
  /** How often a branch was started from the situation, plus penalties for branches that led nowhere. */
  timesChosen: number;
  lastRun: number;
  /**
   * Whether a run has made progress after the kept point. If not, the point may be a dead end, and a later run replaces
   * it.
   */
  leadsToProgress: boolean;
  /**
   * Two points from which a branch can reach the situation. `earliest` leaves the most time for further faults, and
   * `recent` varies the circumstances.
   */
  earliest: Point | undefined;
  recent: Point | undefined;
  /** Whether the situation is among the `followUps` of another situation. A stored corpus does not keep these links. */
  isFollowUp: boolean;
  /** Whether the situation has been removed from the full archive to make room for another. */
  isEvicted: boolean;
  /** Rare situations that arose while this situation lasted. */
  followUps: Situation[] | undefined;
}

/** The tuning of each family, indexed by the family's number. */
const tuningByFamily = (Object.keys(families) as (keyof typeof families)[]).map((name) => familyTuning[name]);

/** Once a family has this many situations, each new situation evicts an old one. */
const situationsPerFamilyMax = 20_000;
const followUpsMax = 128;
const seenMax = 4_000_000;
/** Each sampling reads a whole family, so it draws a batch: one situation for every 300 members. */
const situationsPerChoice = 300;

/** The size of the lookup cache. It must be a power of two, because keys are masked to index it. */
const cacheSlots = 8_192;
/** Marks an empty slot of the cache. Keys are signed integers of 31 bits, so no key has this value. */
const noKey = 0x7fff_ffff;

/** The situations that a search has met, with the points from which branches can reach them again. */
export class Archive {
  readonly #random: Random;
  readonly #untilUs: Micros;
  readonly #byKey = new Map<number, Situation>();
  readonly #families: Situation[][] = tuningByFamily.map(() => []);
  /** For each family, the sampled situations that `choose` has yet to use. */
  readonly #sampled: Situation[][] = tuningByFamily.map(() => []);
  readonly #weightedFamilies = tuningByFamily.flatMap(({ weight }, family) =>
    Array.from({ length: weight }, () => family),
  );
  /** The number of runs so far. Like the counts of the situations, it includes the runs of a resumed corpus. */
  runs = 0;
  /** What `choose` returned last, and for which situation. */
  #selection: { family: number; situation: Situation; point: Point | undefined } | undefined;
  /** The situations that the current run has met, and when it met each. */
  #currentSituations: Situation[] = [];
  #currentTimesUs: Micros[] = [];
  /**
   * A cache of the keys of `#currentSituations`, indexed by their low bits. Unlike `#byKey`, it fits into the
   * processor's cache.
   */
  readonly #currentKeys = new Int32Array(cacheSlots).fill(noKey);
  /** The situation in each slot of `#currentKeys`. Unlike the keys, these entries are kept from one run to the next. */
  readonly #cachedSituations = Array.from<Situation | undefined>({ length: cacheSlots });
  /** The keys of all situations so far, including the evicted ones. */
  readonly seen = new Set<number>();

  /** No fault begins after `untilUs`. */
  constructor(random: Random, untilUs: Micros) {
    this.#random = random;
    this.#untilUs = untilUs;
  }

  get situations(): readonly Situation[] {
    return this.#families.flat();
  }

  /** How many situations only one run has met. */
  countMetOnce(): number {
    let count = 0;
    for (const members of this.#families) for (const { runs } of members) if (runs === 1) count += 1;
    return count;
  }

  beginRun(): void {
    this.runs += 1;
    this.#currentSituations = [];
    this.#currentKeys.fill(noKey);
    this.#currentTimesUs = [];
  }

  find(family: number, hash: number): Situation | undefined {
    return this.#lookUp(mixHash(hash, family) >> 1);
  }

  #lookUp(key: number): Situation | undefined {
    const cached = this.#cachedSituations[key & (cacheSlots - 1)];
    return cached !== undefined && cached.key === key && !cached.isEvicted ? cached : this.#byKey.get(key);
  }

  /** True only if the current run has met a situation, so that `meet` would change nothing. */
  isSurelyMet(family: number, hash: number): boolean {
    const key = mixHash(hash, family) >> 1;
    return this.#currentKeys[key & (cacheSlots - 1)] === key;
  }

  /**
   * Records that the current run has met a situation, and counts it once per run. The situation becomes a follow-up of
   * `within`, unless it already is a follow-up.
   */
  meet(family: number, hash: number, atUs: Micros, within?: Situation): Situation {
    const situation = this.situationOf(family, mixHash(hash, family) >> 1);
    if (situation.lastRun === this.runs) return situation;
    if (within !== undefined && !situation.isFollowUp) {
      situation.isFollowUp = true;
      const followUps = (within.followUps ??= []);
      followUps[followUps.length < followUpsMax ? followUps.length : this.#random.between(0, followUpsMax - 1)] =
        situation;
    }
    situation.lastRun = this.runs;
    situation.runs += 1;
    this.#currentSituations.push(situation);
    this.#currentKeys[situation.key & (cacheSlots - 1)] = situation.key;
    this.#cachedSituations[situation.key & (cacheSlots - 1)] = situation;
    this.#currentTimesUs.push(atUs);
    return situation;
  }

  situationOf(family: number, key: number): Situation {
    return this.#lookUp(key) ?? this.#add(family, key);
  }

  #add(family: number, key: number): Situation {
    const situation: Situation = {
      key,
      family,
      runs: 0,
      timesChosen: 0,
      lastRun: 0,
      leadsToProgress: false,
      isFollowUp: false,
      isEvicted: false,
      followUps: undefined,
      earliest: undefined,
      recent: undefined,
    };
    const members = this.#families[family]!;
    const place = members.length < situationsPerFamilyMax ? members.length : this.#chooseIndexToEvict(members);
    if (place < members.length) {
      const evicted = members[place]!;
      evicted.isEvicted = true;
      this.#byKey.delete(evicted.key);
      this.#currentKeys[evicted.key & (cacheSlots - 1)] = noKey;
    }
    members[place] = situation;
    this.#byKey.set(key, situation);
    if (this.seen.size < seenMax) this.seen.add(key);
    return situation;
  }

  /**
   * The index of the situation to evict, which is the rarest of four random situations. A common situation must stay,
   * since it would soon return and look new.
   */
  #chooseIndexToEvict(members: readonly Situation[]): number {
    const places = [0, 1, 2, 3].map(() => this.#random.between(0, members.length - 1));
    return places.reduce((best, place) => (members[place]!.runs < members[best]!.runs ? place : best));
  }

  /**
   * Keeps points of the current run, each just before the step that met a situation. `progressUs` is the time of the
   * run's last progress (`Simulation.progressUs`).
   */
  keep(path: Path, progressUs: Micros): void {
    this.#penalizeDeadEnd(path, progressUs);
    let point = path.from;
    const salt = this.#random.between(0, 0x7fff_ffff);
    for (let index = 0; index < this.#currentSituations.length; index += 1) {
      const situation = this.#currentSituations[index]!;
      const atUs = this.#currentTimesUs[index]! - 1;
      if (atUs >= this.#untilUs) return;
      if (atUs > (point?.atUs ?? 0)) point = { path, atUs };
      const leadsToProgress = progressUs > atUs + 1;
      if (situation.leadsToProgress && (!leadsToProgress || point === path.from)) continue;
      const isEarlier = atUs < (situation.earliest?.atUs ?? Infinity);
      if (isEarlier || leadsToProgress !== situation.leadsToProgress) situation.earliest = point;
      // A later point leaves less time for further faults, so the later it is, the less likely it replaces `recent`.
      const slackUs = (tuning.laterShare * this.#untilUs * (mixHash(salt, atUs) & 1_023)) / 1_024;
      if (point !== path.from && atUs < (situation.earliest?.atUs ?? 0) + slackUs) situation.recent = point;
      situation.leadsToProgress = leadsToProgress;
    }
  }

  /** Lowers the energy of the chosen situation if its branch did not meet it again, or made no progress. */
  #penalizeDeadEnd({ from }: Path, progressUs: Micros): void {
    if (from === undefined || from !== this.#selection?.point) return;
    const { situation } = this.#selection;
    // Hashes change as the search learns what the fields of a state mean, so an early situation may never recur.
    const isGone = situation.lastRun !== this.runs && situation.runs < 20;
    if (isGone) situation.timesChosen = Math.min(seenMax, 10 + 5 * situation.timesChosen);
    if (progressUs <= from.atUs + 1) situation.timesChosen += 2;
  }

  /** A factor that falls from 1 at the start to 0 at the end of the fault window, where no fault can be added. */
  #timeLeftFactorAt(atUs: Micros): number {
    const leftShare = 1 - atUs / this.#untilUs;
    return leftShare * leftShare;
  }

  /**
   * Chooses the point at which the next branch begins, preferring rare situations. Returns undefined if the drawn
   * family has no point yet.
   */
  choose(): Point | undefined {
    const family = this.#random.pick(this.#weightedFamilies);
    if (this.#sampled[family]!.length === 0) this.#sampled[family] = this.#sample(this.#families[family]!);
    let situation = this.#sampled[family]!.pop();
    if (situation === undefined) return undefined;
    if (
      situation.timesChosen > tuning.timesChosenFree + tuning.timesChosenShare * this.runs &&
      this.#random.chance(0.9)
    ) {
      return this.choose();
    }
    situation.timesChosen += 1;
    while (situation.followUps !== undefined && this.#random.chance(tuningByFamily[situation.family]!.followUpChance)) {
      const [followUp] = this.#sample(situation.followUps);
      if (followUp === undefined) break;
      (situation = followUp).timesChosen += 1;
    }
    const point = (this.#random.chance(tuning.recentChance) ? situation.recent : undefined) ?? situation.earliest;
    this.#selection = { family, situation, point };
    return point;
  }

  /** Whether `choose` last returned this point, and chose it because of a hazard. */
  isAtHazard(point: Point | undefined): boolean {
    return this.#selection?.family === families.hazard && point === this.#selection.point;
  }

  /** Draws situations in proportion to their energy, by systematic sampling: at even steps along the running sum. */
  #sample(members: readonly Situation[]): Situation[] {
    const total = members.reduce((sum, situation) => sum + this.#energyOf(situation), 0);
    const spacing = total / Math.ceil(members.length / situationsPerChoice);
    const sample: Situation[] = [];
    let energyToNextSample = spacing * this.#random.uniform();
    for (const situation of members) {
      for (energyToNextSample -= this.#energyOf(situation); energyToNextSample < 0; energyToNextSample += spacing) {
        sample.push(situation);
      }
    }
    return sample;
  }

  #energyOf({ family, runs, timesChosen, earliest }: Situation): number {
    if (earliest === undefined) return 0;
    const visits = runs ** tuningByFamily[family]!.runsExponent + timesChosen + 2;
    return this.#timeLeftFactorAt(earliest.atUs) / (visits * visits);
  }
}
