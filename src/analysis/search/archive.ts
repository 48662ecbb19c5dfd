/**
 * Counts how many runs have met each situation, keeps points that lead to it, and chooses where to go on.
 *
 * After A. Ecoffet et al., "First return, then explore" (Go-Explore), Nature 590, 2021.
 */
import type { Micros } from '../../kernel/time.ts';
import { mix, type Choices } from './choices.ts';
import { families } from './families.ts';
import type { Path, Point } from './paths.ts';
import { familyTuning, tuning } from './tuning.ts';

export interface Situation {
  readonly key: number;
  readonly family: number;
  /** The runs that have met it. */
  runs: number;
  /** How often it has been chosen. */
  tries: number;
  lastRun: number;
  /** Whether a run has made progress after it. Points without progress may be dead ends, and give way to others. */
  isFruitful: boolean;
  /** The earliest point leaves the most time for further faults. The recent one varies the circumstances. */
  earliest: Point | undefined;
  recent: Point | undefined;
  /** Whether it has been added to the `sequels` of another. A corpus does not keep those. */
  isSequel: boolean;
  /** Whether it has lost its place in the archive to another. */
  isEvicted: boolean;
  /** Rare situations that arose while this one lasted. */
  sequels: Situation[] | undefined;
}

/** By the number of each family. */
const tuningByFamily = (Object.keys(families) as (keyof typeof families)[]).map((name) => familyTuning[name]);

/** Beyond so many in one family, a new situation takes the place of an old one. */
const situationsPerFamilyMax = 20_000;
const sequelsMax = 128;
const seenMax = 4_000_000;
/** Points are chosen in batches, because a choice looks at all situations of a family. */
const situationsPerChoice = 300;

/** A power of two. */
const metKeySlots = 8_192;
/** Keys have 31 bits. */
const noKey = 0x7fff_ffff;

export class Archive {
  readonly #choices: Choices;
  readonly #untilUs: Micros;
  readonly #byKey = new Map<number, Situation>();
  readonly #families: Situation[][] = tuningByFamily.map(() => []);
  readonly #chosen: Situation[][] = tuningByFamily.map(() => []);
  readonly #turns = tuningByFamily.flatMap(({ weight }, family) => Array.from({ length: weight }, () => family));
  /** Also those of the corpus, which the counts of its situations include. */
  runs = 0;
  /** The latest choice. */
  #aim: { family: number; situation: Situation; point: Point | undefined } | undefined;
  /** What the run under way has met, and when. */
  #met: Situation[] = [];
  #times: Micros[] = [];
  /** Most keys of `#met`, by their low bits. Unlike `#byKey`, this table fits into the processor's cache. */
  readonly #metKeys = new Int32Array(metKeySlots).fill(noKey);
  /** The situation of each of `#metKeys`, which earlier runs leave in place. */
  readonly #cached = Array.from<Situation | undefined>({ length: metKeySlots });
  /** The keys of all situations, also of those that have lost their place. */
  readonly seen = new Set<number>();

  /** No fault begins after `untilUs`. */
  constructor(choices: Choices, untilUs: Micros) {
    this.#choices = choices;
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
    this.#met = [];
    this.#metKeys.fill(noKey);
    this.#times = [];
  }

  find(family: number, hash: number): Situation | undefined {
    return this.#lookUp(mix(hash, family) >> 1);
  }

  #lookUp(key: number): Situation | undefined {
    const cached = this.#cached[key & (metKeySlots - 1)];
    return cached !== undefined && cached.key === key && !cached.isEvicted ? cached : this.#byKey.get(key);
  }

  /** True only if the run under way has met a situation, so that `meet` would change nothing. */
  isSurelyMet(family: number, hash: number): boolean {
    const key = mix(hash, family) >> 1;
    return this.#metKeys[key & (metKeySlots - 1)] === key;
  }

  /** Counts a situation, once for each run. It becomes a sequel of `within`. */
  meet(family: number, hash: number, atUs: Micros, within?: Situation): Situation {
    const situation = this.situationOf(family, mix(hash, family) >> 1);
    if (situation.lastRun === this.runs) return situation;
    if (within !== undefined && !situation.isSequel) {
      situation.isSequel = true;
      const sequels = (within.sequels ??= []);
      sequels[sequels.length < sequelsMax ? sequels.length : this.#choices.between(0, sequelsMax - 1)] = situation;
    }
    situation.lastRun = this.runs;
    situation.runs += 1;
    this.#met.push(situation);
    this.#metKeys[situation.key & (metKeySlots - 1)] = situation.key;
    this.#cached[situation.key & (metKeySlots - 1)] = situation;
    this.#times.push(atUs);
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
      tries: 0,
      lastRun: 0,
      isFruitful: false,
      isSequel: false,
      isEvicted: false,
      sequels: undefined,
      earliest: undefined,
      recent: undefined,
    };
    const members = this.#families[family]!;
    const place = members.length < situationsPerFamilyMax ? members.length : this.#placeToFree(members);
    if (place < members.length) {
      const evicted = members[place]!;
      evicted.isEvicted = true;
      this.#byKey.delete(evicted.key);
      this.#metKeys[evicted.key & (metKeySlots - 1)] = noKey;
    }
    members[place] = situation;
    this.#byKey.set(key, situation);
    if (this.seen.size < seenMax) this.seen.add(key);
    return situation;
  }

  /** A common situation stays, because it would soon come back as a new one. */
  #placeToFree(members: readonly Situation[]): number {
    const places = [0, 1, 2, 3].map(() => this.#choices.between(0, members.length - 1));
    return places.reduce((best, place) => (members[place]!.runs < members[best]!.runs ? place : best));
  }

  /** Keeps points of the run under way, each just before the step that met a situation. See `Stage.progressUs`. */
  keep(path: Path, progressUs: Micros): void {
    this.#judgeAim(path, progressUs);
    let point = path.from;
    const lot = this.#choices.between(0, 0x7fff_ffff);
    for (let index = 0; index < this.#met.length; index += 1) {
      const situation = this.#met[index]!;
      const atUs = this.#times[index]! - 1;
      if (atUs >= this.#untilUs) return;
      if (atUs > (point?.atUs ?? 0)) point = { path, atUs };
      const isFruitful = progressUs > atUs + 1;
      if (situation.isFruitful && (!isFruitful || point === path.from)) continue;
      const isEarlier = atUs < (situation.earliest?.atUs ?? Infinity);
      if (isEarlier || isFruitful !== situation.isFruitful) situation.earliest = point;
      // A later point leaves less time for further faults, so it takes the place only by chance.
      const slackUs = (tuning.laterShare * this.#untilUs * (mix(lot, atUs) & 1_023)) / 1_024;
      if (point !== path.from && atUs < (situation.earliest?.atUs ?? 0) + slackUs) situation.recent = point;
      situation.isFruitful = isFruitful;
    }
  }

  /** Makes a chosen situation less likely if its run led nowhere. */
  #judgeAim({ from }: Path, progressUs: Micros): void {
    if (from === undefined || from !== this.#aim?.point) return;
    const { situation } = this.#aim;
    // One that its own point does not bring back was named before its fields were understood.
    const isGone = situation.lastRun !== this.runs && situation.runs < 20;
    if (isGone) situation.tries = Math.min(seenMax, 10 + 5 * situation.tries);
    if (progressUs <= from.atUs + 1) situation.tries += 2;
  }

  /** From 1 at the start to 0 where no time is left for faults. */
  #worthOf(atUs: Micros): number {
    const leftShare = 1 - atUs / this.#untilUs;
    return leftShare * leftShare;
  }

  /** A point at a rare situation; undefined if there is none yet. */
  choose(): Point | undefined {
    const family = this.#choices.pick(this.#turns);
    if (this.#chosen[family]!.length === 0) this.#chosen[family] = this.#sample(this.#families[family]!);
    let situation = this.#chosen[family]!.pop();
    if (situation === undefined) return undefined;
    if (situation.tries > tuning.triesFree + tuning.triesShare * this.runs && this.#choices.chance(0.9)) {
      return this.choose();
    }
    situation.tries += 1;
    while (situation.sequels !== undefined && this.#choices.chance(tuningByFamily[situation.family]!.sequelChance)) {
      const [sequel] = this.#sample(situation.sequels);
      if (sequel === undefined) break;
      (situation = sequel).tries += 1;
    }
    const point = (this.#choices.chance(tuning.recentChance) ? situation.recent : undefined) ?? situation.earliest;
    this.#aim = { family, situation, point };
    return point;
  }

  /** Whether the latest choice was this point, for the sake of a hazard. */
  isAtHazard(point: Point | undefined): boolean {
    return this.#aim?.family === families.hazard && point === this.#aim.point;
  }

  /** Systematic sampling: evenly spaced marks on the sum of the weights. */
  #sample(members: readonly Situation[]): Situation[] {
    const total = members.reduce((sum, situation) => sum + this.#weightOf(situation), 0);
    const spacing = total / Math.ceil(members.length / situationsPerChoice);
    const sample: Situation[] = [];
    let left = spacing * this.#choices.uniform();
    for (const situation of members) {
      for (left -= this.#weightOf(situation); left < 0; left += spacing) sample.push(situation);
    }
    return sample;
  }

  #weightOf({ family, runs, tries, earliest }: Situation): number {
    if (earliest === undefined) return 0;
    const visits = runs ** tuningByFamily[family]!.runsExponent + tries + 2;
    return this.#worthOf(earliest.atUs) / (visits * visits);
  }
}
