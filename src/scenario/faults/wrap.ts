/**
 * `wrap`: which nodes of a role are adversaries, and of what kind.
 *
 * A number draws nodes by the rank of a keyed hash, so that a smaller number selects a subset of a
 * larger one. A scenario that wraps a role which none of its protocols allows to be Byzantine must
 * name the property that this breaks. For `as: any`, or a list, the seed chooses the attack (attack-ladder.ts).
 */
import * as Schema from 'effect/Schema';
import { listOptionsRead, type AdversaryDefinition } from '../../authoring/actors/adversaries/define.ts';
import { optionSchemas, type OptionName, type OptionValues } from '../../authoring/actors/adversaries/options.ts';
import type { AttackerPlacement, Rung } from '../../authoring/actors/system.ts';
import { present } from '../../kernel/assert.ts';
import { childKey, type DrawKey } from '../../kernel/draws.ts';
import { compareNodeIds, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { isModulePath } from '../../kernel/user-code/modules.ts';
import type { KeyPath } from '../problems.ts';
import { findAdversary, findFileAdversary, type Registry } from '../registry.ts';
import { allNodes, reportUnknown, type ResolveContext } from '../resolve-context.ts';
import type { Expectation, ResolvedScenario, Wrap } from '../resolved.ts';
import {
  anyAttack,
  canWrap,
  chooseAttack,
  isAttackOnLearning,
  listRungs,
  placeAttackers,
  takesLadder,
} from './attack-ladder.ts';
import { resolveSelector } from './selectors.ts';

const optional = Schema.optionalKey;

const optionWords = Object.fromEntries(
  Object.entries(optionSchemas).map(([name, schema]) => [name, optional(schema as Schema.Codec<unknown, unknown>)]),
);

const fileForm = 'the path of a TypeScript file';
const AttackFile = Schema.String.annotate({ expected: fileForm, description: fileForm }).check(
  Schema.isPattern(/\.[cm]?[jt]s$/u, { expected: fileForm }),
);

/** One kind of adversary for some nodes of a role. */
const entryOf = (adversaries: Registry['adversaries']) =>
  Schema.Struct({
    as: Schema.Union([
      Schema.Literals([...new Set([...adversaries.keys(), anyAttack])]).annotate({
        description: Array.from(adversaries.values(), ({ name, about }) => `${name}: ${about}`).join(' '),
      }),
      Schema.Array(Schema.Literals([...adversaries.keys()])).check(Schema.isMinLength(1)),
      AttackFile,
    ]).annotateKey({
      description:
        'The adversary that these nodes run, or the file of your own attack. With a list, the seed chooses one of it; with any, one of the attacks on learning.',
    }),
    count: optional(
      Schema.Int.check(Schema.isGreaterThanOrEqualTo(0)).annotate({ description: 'How many nodes the seed selects.' }),
    ),
    who: optional(
      Schema.String.annotate({
        description:
          'A range of indices such as 3..7, or all. Node 3 alone is 3..3, because a single number is a count.',
      }),
    ),
    ids: optional(Schema.Array(Schema.String).annotate({ description: 'The ids of the nodes.' })),
    from: optional(
      Schema.String.annotate({ description: 'The first round of an attack on learning, such as round 4.' }),
    ),
    holdsData: optional(
      Schema.Boolean.annotate({ description: 'With false, the training data are dealt among the other workers only.' }),
    ),
    ...optionWords,
  }).annotate({ identifier: 'Adversary' });

/** The schema of `wrap` for the roles of a registry. */
export function wrapWords({ roles, adversaries }: Pick<Registry, 'roles' | 'adversaries'>) {
  const entry = entryOf(adversaries);
  const entries = Schema.Union([entry, Schema.Array(entry)]);
  const roleFields = Object.fromEntries(Array.from(roles.keys(), (role) => [role, optional(entries)]));
  return Schema.Struct(roleFields).annotate({
    title: 'role',
    description: 'Byzantine nodes: for each role, which ones and what they do.',
  });
}

type EntryWords = {
  readonly as: string | readonly string[];
  readonly from?: string;
  readonly holdsData?: boolean;
  readonly count?: number;
  readonly who?: string;
  readonly ids?: readonly string[];
} & OptionValues;
export type DecodedWrap = { readonly [role: string]: EntryWords | readonly EntryWords[] };

/** What `wrap` is resolved against. */
export interface WrapContext extends ResolveContext {
  /** The seed that the run begins with. */
  readonly seed: number;
  /** Gets what the user should know although nothing is wrong. */
  readonly notes: string[];
}

const fromPattern = /^round ([1-9]\d{0,8})$/u;

function listRoundCounts(sections: ResolvedScenario['sections'], { progress }: Registry): number[] {
  const counts = Object.values(sections).map((section) => section[progress?.count ?? 'rounds']);
  return counts.filter((count) => typeof count === 'number');
}

/** How many rounds a scenario has; 1 if none of its sections says so. */
export function countRounds(sections: ResolvedScenario['sections'], registry: Registry): number {
  return listRoundCounts(sections, registry)[0] ?? 1;
}

/** All wrappings of a file; no node is wrapped twice. */
export function resolveWrap(words: DecodedWrap, expect: readonly Expectation[], context: WrapContext): Wrap[] {
  const wraps: Wrap[] = [];
  for (const [role, entries] of Object.entries(words)) {
    const taken = new Set<NodeId>();
    const isList = Array.isArray(entries);
    for (const [index, entry] of ([entries].flat() as readonly EntryWords[]).entries()) {
      const path: KeyPath = isList ? ['wrap', role, index] : ['wrap', role];
      const id = index === 0 ? `wrap.${role}` : `wrap.${role}.${index + 1}`;
      wraps.push(new EntryResolver(role, entry, id, path, context).resolve(taken));
    }
    const isHarmful = ({ role: wrapped, as, nodes }: Wrap): boolean => {
      const { isCurious = false, attacksOnlyData = false } =
        (isModulePath(as) ? findUnloaded(role, as, context) : context.vocabulary.adversaries.get(as)) ?? {};
      return wrapped === role && nodes.length > 0 && !isCurious && !attacksOnlyData;
    };
    if (wraps.some(isHarmful)) checkTolerance(role, expect, context);
  }
  return wraps;
}

/** The adversary of an attack file, as far as it is known before its options are read and the file is imported. */
function findUnloaded(role: string, path: string, { vocabulary, sections }: ResolveContext) {
  return findFileAdversary(vocabulary, role, { path, sections, options: {}, liars: 0, nodes: 0 });
}

class EntryResolver {
  readonly #role: string;
  readonly #words: EntryWords;
  readonly #id: string;
  readonly #path: KeyPath;
  readonly #context: WrapContext;

  constructor(role: string, words: EntryWords, id: string, path: KeyPath, context: WrapContext) {
    this.#role = role;
    this.#words = words;
    this.#id = id;
    this.#path = path;
    this.#context = context;
  }

  /** Adds the wrapped nodes to `taken`. */
  resolve(taken: Set<NodeId>): Wrap {
    const { as } = this.#words;
    this.#checkSides();
    this.#checkWithoutData();
    // A user's own adversary may be called `any`.
    const isFixed = typeof as === 'string' && (as !== anyAttack || this.#context.vocabulary.adversaries.has(as));
    const wrap = isFixed ? this.#fix(as, taken) : this.#choose(taken);
    for (const node of wrap.nodes) {
      if (taken.has(node)) this.#report([], `${node} is wrapped twice`);
      taken.add(node);
    }
    return wrap;
  }

  /** The entry of a file that names its adversary. */
  #fix(as: string, taken: ReadonlySet<NodeId>): Wrap {
    if (isModulePath(as) && findUnloaded(this.#role, as, this.#context) === undefined) {
      const lack = `an attack from a file forges updates, and role ${this.#role} sends none`;
      this.#report(['as'], `${lack}: wrap a role that trains`);
      return { id: this.#id, role: this.#role, as, nodes: [], options: {} };
    }
    const adversary = this.#find(as);
    this.#checkRole(adversary);
    this.#checkOptions([adversary]);
    const nodes = this.#place(this.#nodes(taken), taken, this.#readPlannedPlacement(adversary) ?? 'drawn');
    const wrap = this.#makeWrap({ ...adversary, name: as }, {}, nodes, this.#readFrom([as]) ?? 1);
    const refusal = this.#findRefusal(wrap);
    if (refusal !== undefined) this.#report(['as'], refusal);
    return wrap;
  }

  /** The entry of a file that leaves the attack to the seed. What the file states stays as it is. */
  #choose(taken: ReadonlySet<NodeId>): Wrap {
    const { vocabulary, sections, seed } = this.#context;
    const selected = this.#nodes(taken);
    const rungs = this.#listUsableRungs(selected);
    if (rungs.length === 0) return { id: this.#id, role: this.#role, as: anyAttack, nodes: [], options: {} };

    const names = [...new Set(rungs.map(({ as }) => as))];
    this.#checkOptions(names.map((name) => this.#find(name)));
    const key = this.#key;
    const rounds = countRounds(sections, vocabulary);
    const { as, options = {}, placement, fromRound } = chooseAttack(rungs, { seed, key, rounds }, vocabulary);
    const nodes = this.#place(selected, taken, this.#readPlannedPlacement(this.#find(as)) ?? placement);
    const canBeginLate = isAttackOnLearning(vocabulary, { role: this.#role, as }) && this.#words.holdsData !== false;
    const drawnRound = canBeginLate ? fromRound : 1;
    return this.#makeWrap(this.#find(as), options, nodes, this.#readFrom(names) ?? drawnRound);
  }

  get #key(): DrawKey {
    return childKey(this.#context.key, `attack ${this.#id}`);
  }

  /** Moves the nodes that a `count` has selected. Nodes that the file names stay. */
  #place(selected: readonly NodeId[], taken: ReadonlySet<NodeId>, placement: AttackerPlacement): readonly NodeId[] {
    if (this.#words.count === undefined) return selected;
    const free = (this.#context.nodes.get(this.#role) ?? []).filter((node) => !taken.has(node));
    return placeAttackers(placement, selected, free, this.#key);
  }

  /** Where the written plan has its attackers, if this adversary plays it. The adversary refuses a plan without a placement. */
  #readPlannedPlacement({ reads }: AdversaryDefinition): AttackerPlacement | undefined {
    const placement = 'plan' in reads ? this.#words.plan?.['placement'] : undefined;
    return placement === 'first' || placement === 'last' || placement === 'spread' ? placement : undefined;
  }

  /** The rungs that can work here. `any` leaves the others out, and in a list each of them is a mistake. */
  #listUsableRungs(nodes: readonly NodeId[]): Rung[] {
    const { as } = this.#words;
    const { vocabulary, notes } = this.#context;
    const isAny = typeof as === 'string';
    if (isAny && !takesLadder(vocabulary, this.#role)) {
      this.#report(
        ['as'],
        `any chooses an attack on learning, and the role ${this.#role} takes none: name an adversary, or a list`,
      );
      return [];
    }

    const rungs = listRungs(isAny ? anyAttack : as, vocabulary);
    const refusals = new Map<Rung, string>();
    for (const rung of rungs) {
      const refusal = canWrap(vocabulary, this.#role, rung.as)
        ? this.#findRefusal(this.#makeWrap(this.#find(rung.as), rung.options ?? {}, nodes, 1), isAny)
        : `it does not wrap nodes of role ${this.#role}`;
      if (refusal !== undefined) refusals.set(rung, refusal);
    }
    const nameRung = ({ as: name, options }: Rung): string =>
      options?.rowsFactor === undefined ? name : `${name} with rowsFactor`;
    const reasons = new Map(Array.from(refusals, ([rung, refusal]) => [nameRung(rung), refusal]));
    if (!isAny) for (const [name, refusal] of reasons) this.#report(['as'], `${name} cannot be used: ${refusal}`);
    else if (reasons.size > 0) {
      const [first, reason] = [...reasons][0]!;
      notes.push(
        `${this.#id}: any leaves out ${[...reasons.keys()].join(', ')}. For ${first}, the reason is: ${reason}.`,
      );
    }
    // Without data, an attacker cannot be honest before a late attack.
    const mayBeLate = this.#words.holdsData !== false;
    if (isAny && rungs.every((rung) => refusals.has(rung))) {
      this.#report(['as'], `no attack of any can be used: ${[...refusals.values()][0]}`);
    }
    return rungs.filter((rung) => !refusals.has(rung) && (mayBeLate || rung.isLate !== true));
  }

  #find(name: string): AdversaryDefinition {
    const adversary = isModulePath(name)
      ? findUnloaded(this.#role, name, this.#context)
      : findAdversary(this.#context.vocabulary, this.#role, name);
    return present(adversary, 'the adversary that the schema let pass');
  }

  /**
   * Builds a wrap with the options that the adversary reads. Written options override `chosen` ones, and those override
   * the adversary's defaults.
   */
  #makeWrap(adversary: AdversaryDefinition, chosen: OptionValues, nodes: readonly NodeId[], fromRound: number): Wrap {
    const { name, reads, measure } = adversary;
    const known = listOptionsRead(adversary);
    const written = this.#listWrittenOptions().map((option) => [option, this.#words[option]] as const);
    const read = [...Object.entries(chosen), ...written].filter(([option]) => known.includes(option));
    const options = { ...reads, ...Object.fromEntries(read) };
    const further = {
      ...(fromRound > 1 && { fromRound }),
      ...(this.#words.holdsData === false && { holdsData: false as const }),
      ...(measure && { measure: measure.name }),
    };
    return { id: this.#id, role: this.#role, as: name, nodes, options, ...further };
  }

  #findRefusal({ as, options, nodes, holdsData }: Wrap, isAny = false): string | undefined {
    if (holdsData === false && this.#find(as).needsNoData !== true) {
      return `${as} needs data of its own: remove holdsData, or take an attack that forges from honest updates, such as ipm`;
    }
    const indices = Object.fromEntries(
      Array.from(this.#context.nodes, ([role, ids]) => [role, ids.flatMap((id) => parseNodeId(id)?.index ?? [])]),
    );
    const wrapped = { options, liars: nodes.length, nodes: indices[this.#role]?.length ?? 0, liarIds: nodes, indices };
    return this.#find(as).refuses?.(this.#context.sections, { ...wrapped, isAny });
  }

  /** The round under `from`, which all of these adversaries must be able to wait for. */
  #readFrom(names: readonly string[]): number | undefined {
    const { from } = this.#words;
    if (from === undefined) return undefined;
    const other = names.find((as) => !isAttackOnLearning(this.#context.vocabulary, { role: this.#role, as }));
    if (other !== undefined) {
      this.#report(
        ['from'],
        `does not apply to ${other}: only the attacks of any, backdoor and those from a file can begin late`,
      );
    }
    const round = fromPattern.exec(from)?.[1];
    if (round === undefined) this.#report(['from'], `expected a round such as "round 4", and not "${from}"`);
    const counts = listRoundCounts(this.#context.sections, this.#context.vocabulary);
    const rounds = counts.length === 0 ? Infinity : Math.max(...counts);
    if (Number(round) > rounds) {
      this.#report(['from'], `the training ends after round ${rounds}: name an earlier round`);
    }
    return Number(round ?? 1);
  }

  #report(keys: KeyPath, message: string): void {
    this.#context.report([...this.#path, ...keys], message);
  }

  #checkRole({ name, roles }: AdversaryDefinition): void {
    if (roles !== null && !roles.includes(this.#role)) {
      this.#report(['as'], `${name} wraps nodes of role ${roles.join(', ')}, not of role ${this.#role}`);
    }
  }

  /** `holdsData: false` needs a section that can deal its data to the other nodes of the role. */
  #checkWithoutData(): void {
    if (this.#words.holdsData !== false) return;
    const { vocabulary, sections } = this.#context;
    const dealer = [...vocabulary.sections.values()].find(({ dealsData }) => dealsData?.role === this.#role);
    const reason =
      dealer === undefined
        ? `only the workers of federated rounds can do without data, and not the role ${this.#role}`
        : dealer.dealsData!.whyAllHoldData(sections[dealer.key] ?? {});
    if (reason !== undefined) this.#report(['holdsData'], `${reason}: remove this key`);
    if (this.#words.from !== undefined) {
      this.#report(['from'], 'an attacker without data cannot train honestly until then: remove from or holdsData');
    }
  }

  /** Every member of a side must be a node of the scenario, of any role. */
  #checkSides(): void {
    const known = new Set(allNodes(this.#context));
    const check = (path: KeyPath, sides: readonly (readonly string[])[]): void => {
      for (const [side, ids] of sides.entries()) {
        for (const [place, id] of ids.entries()) {
          if (!known.has(id)) reportUnknown(this.#context, [...this.#path, ...path, side, place], 'node', id, known);
        }
      }
    };
    check(['sides'], this.#words.sides ?? []);
    for (const [view, sides] of (this.#words.sidesByView ?? []).entries()) check(['sidesByView', view], sides);
  }

  #listWrittenOptions(): OptionName[] {
    return (Object.keys(optionSchemas) as OptionName[]).filter((option) => this.#words[option] !== undefined);
  }

  /** A written option that none of these adversaries reads is a problem. */
  #checkOptions(adversaries: readonly AdversaryDefinition[]): void {
    const known = new Set(adversaries.flatMap(listOptionsRead));
    const names = adversaries.map(({ name }) => name).join(', ');
    const reading = `${adversaries.length === 1 ? 'reads' : 'read'} ${[...known].join(', ') || 'no option'}`;
    for (const option of this.#listWrittenOptions()) {
      if (!known.has(option)) this.#report([option], `does not apply to ${names}, which ${reading}`);
    }
  }

  #nodes(taken: ReadonlySet<NodeId>): readonly NodeId[] {
    const { count, who, ids } = this.#words;
    const ways = [count, who, ids].filter((way) => way !== undefined);
    if (ways.length !== 1) this.#report([], 'expected exactly one of count, who and ids, to select the nodes to wrap');
    if (ways.length !== 1 || count === 0) return [];
    const key = count !== undefined ? 'count' : who !== undefined ? 'who' : 'ids';
    const selector = ids === undefined ? { [this.#role]: (count ?? who)! } : { ids };
    const place = { path: [...this.#path, key], drawName: this.#id, taken };
    // What is wrong with the selector is wrong with the key that it was made of.
    const report: ResolveContext['report'] = (_, ...words) => this.#context.report([...this.#path, key], ...words);
    const selection = resolveSelector(selector, place, { ...this.#context, report });
    if (selection.kind === 'state') {
      this.#report(
        [key],
        `"${who}" is a state; Byzantine nodes are chosen before the run: expected a range such as 3..7, or all`,
      );
      return [];
    }
    const roleNodes = new Set(this.#context.nodes.get(this.#role) ?? []);
    const foreign = selection.nodes.find((node) => !roleNodes.has(node));
    if (foreign !== undefined) this.#report([key], `${foreign} is not a node of role ${this.#role}`);
    return [...selection.nodes].sort(compareNodeIds);
  }
}

/** A role that may not be Byzantine must be expected to break a property. */
function checkTolerance(role: string, expect: readonly Expectation[], { vocabulary, report }: ResolveContext): void {
  if (expect.some(({ kind }) => kind === 'breaks')) return;
  const fragile = vocabulary.roles
    .get(role)
    ?.protocols.find(({ tolerates }) => tolerates.liars?.includes(role) !== true);
  if (fragile === undefined) return;
  report(
    ['wrap', role],
    `${fragile.name} does not tolerate a Byzantine ${role} (${fragile.tolerates.byzantine}): say under expect what this breaks, ` +
      'such as "breaks: one model per round"',
  );
}

/** A run has one value of a measure, so all entries with that measure must mean the same by it. */
function checkAgreement(wraps: readonly Wrap[], { vocabulary, report }: WrapContext): void {
  for (const wrap of wraps.filter(({ measure }) => measure !== undefined)) {
    const first = wraps.find(({ measure }) => measure === wrap.measure)!;
    const differing = findAdversary(vocabulary, wrap.role, wrap.as)?.measure?.options.find(
      (option) => JSON.stringify(wrap.options[option]) !== JSON.stringify(first.options[option]),
    );
    if (differing === undefined) continue;
    report(
      ['wrap', wrap.role],
      `a run has one ${wrap.measure}, so give every entry of ${wrap.as} the same ${differing}`,
    );
  }
}

/**
 * Checks the bounds on measures that exist only with an adversary, such as the success of a backdoor, and returns the
 * expectations that apply. A seed that chooses another attack from a list leaves such a bound out.
 */
export function resolveAttackMeasures(
  expect: readonly Expectation[],
  wraps: readonly Wrap[],
  words: DecodedWrap,
  context: WrapContext,
): readonly Expectation[] {
  const { vocabulary, sections, report, notes } = context;
  checkAgreement(wraps, context);

  const entries = Object.values(words).flat();
  const kept = expect.filter((line, index) => {
    const adversary = 'measure' in line ? vocabulary.measures.get(line.measure)?.ofAdversary : undefined;
    if (!('measure' in line) || adversary === undefined) return true;

    const { measure } = line;
    const path = ['expect', index];
    if (line.isAtEnd !== true) {
      report(path, `${measure} is measured once, on the delivered model: bound it under atEnd`);
    }
    const wrap = wraps.find((one) => one.measure === measure);
    const refusal = wrap && findAdversary(vocabulary, wrap.role, wrap.as)?.measure?.refuses(sections);
    if (refusal !== undefined) report(path, refusal);
    if (wrap !== undefined) return true;

    if (entries.some(({ as }) => Array.isArray(as) && as.includes(adversary))) {
      notes.push(`The bound on ${measure} applies only to the seeds that choose ${adversary}.`);
      return false;
    }
    const remedy = `add an entry such as { count: 3, as: ${adversary} }, or with count: 0 to measure an honest training`;
    report(path, `${measure} needs the adversary ${adversary}, and wrap does not name it: ${remedy}`);
    return true;
  });

  if (kept.length < expect.length && !kept.some(({ kind }) => kind === 'eventually' || kind === 'sometimes')) {
    report(
      ['expect'],
      'has nothing to judge the other attacks of the list by: add a bound such as atEnd: { accuracy: ">= 0.8" }',
    );
  }
  return kept;
}

/** The words of a wrapping, everything written out. */
export function wrapWordsOf(wraps: readonly Wrap[]): DecodedWrap {
  const words: Record<string, EntryWords[]> = {};
  for (const { role, as, nodes, options, fromRound, holdsData } of wraps) {
    const whom = nodes.length === 0 ? { count: 0 } : { ids: nodes };
    (words[role] ??= []).push({
      as,
      ...whom,
      ...(fromRound !== undefined && { from: `round ${fromRound}` }),
      ...(holdsData === false && { holdsData }),
      ...options,
    });
  }
  return Object.fromEntries(
    Object.entries(words).map(([role, entries]) => [role, entries.length === 1 ? entries[0]! : entries]),
  );
}
