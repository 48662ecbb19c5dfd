/**
 * Detects misspelt kinds of observations, which would let a violated property pass unnoticed.
 *
 * A role need not declare what it records, and a property may watch an undeclared kind. So an undeclared kind is
 * refused only in these cases.
 *
 * A *watched* kind is refused if it looks like a typo of a declared kind. It is also refused if the code of the
 * scenario's roles neither mentions it elsewhere nor computes any kind, because nothing can record it then. Invariants
 * are an exception: they come with every role of their protocol, and a role outside the scenario may record what they
 * watch. Such a kind is reported, but not refused.
 *
 * A *recorded* kind is refused if it looks like a typo of a kind that a property or a measure waits for.
 *
 * A property written with `on` and no protocol has a stricter rule: a role must declare each kind, or a program print
 * it.
 */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import type { PrintedKinds } from '../../authoring/actors/role-definition.ts';
import type { Finding } from '../../judge/verdict.ts';
import type { Observation, Property } from '../../kernel/properties.ts';
import { looksLike, mayMean } from '../../kernel/text/misspelt.ts';
import { isStateKind } from '../../kernel/verdicts/node-states.ts';
import { isWorldKind, worldKinds } from '../../kernel/verdicts/world-kinds.ts';
import { nearestWord } from '../nearest-word.ts';
import type { Registry } from '../registry.ts';
import { unprintedWords } from '../resolve-context.ts';

/** A property or a measure, and the kinds of observation that it reads. */
interface Reader {
  readonly what: 'expectation' | 'measure';
  readonly name: string;
  readonly isInvariant: boolean;
  readonly kinds: readonly string[];
  /** The members of `kinds` for which the property names no protocol. */
  readonly undeclared?: readonly string[];
}

const readerOf = (
  { name, watches, watchesUndeclared = [] }: Property,
  { isInvariant }: { readonly isInvariant: boolean },
): Reader => ({
  what: 'expectation',
  name,
  isInvariant,
  kinds: watches.filter((kind) => !isStateKind(kind)),
  undeclared: watchesUndeclared,
});

/** A role, or a file of properties that is treated as a role. */
type ReaderOwner = Pick<RoleDefinition, 'protocols' | 'invariants' | 'phrases' | 'measures' | 'isProgram'>;

function readersOf(role: ReaderOwner): Reader[] {
  return [role, ...role.protocols].flatMap(({ invariants = [], phrases = [], measures = [] }): Reader[] => [
    ...invariants.map((property) => readerOf(property, { isInvariant: true })),
    ...phrases.map((property) => readerOf(property, { isInvariant: false })),
    ...measures.map(({ name, kind }) => ({ what: 'measure' as const, name, isInvariant: false, kinds: [kind] })),
  ]);
}

/** A watched kind that cannot occur. `message` is worded to follow the name of the role's file. */
export interface UnknownKind {
  readonly message: string;
  readonly nearest: string | undefined;
  /** Whether the kind is certainly a mistake. */
  readonly isWrong: boolean;
}

/** What is known of a scenario's observations when one of its roles is checked. */
export interface KindsKnown {
  /** All kinds that roles declare. */
  readonly declared: readonly string[];
  /** The names of the properties and measures that the scenario asks for. Invariants apply without being named. */
  readonly asked: ReadonlySet<string>;
  /** The source code of the scenario's own roles; undefined unless all of it is available. */
  readonly texts: () => readonly string[] | undefined;
  readonly printed: readonly PrintedKinds[];
}

/** Yields the kinds that a role's properties or measures watch, but that cannot occur. */
export function* unknownKindsOf(
  role: ReaderOwner,
  { declared, asked, texts, printed }: KindsKnown,
): Generator<UnknownKind, void, undefined> {
  for (const { what, name, isInvariant, kinds, undeclared = [] } of readersOf(role)) {
    if (!isInvariant && !asked.has(name)) continue;
    for (const kind of kinds) {
      if (declared.includes(kind) || Object.hasOwn(worldKinds, kind)) continue;
      const comesFromWorld = isWorldKind(kind);
      const subject = `the ${what} "${name}" ${what === 'expectation' ? 'watches' : 'reads'} "${kind}"`;
      if (printed.some((printedKinds) => printedKinds.has(kind))) continue;
      if (!comesFromWorld && role.isProgram === true) {
        const nearest = nearestWord(kind, [...declared, ...printed.flatMap((printedKinds) => printedKinds.near(kind))]);
        yield { message: `${subject}, but ${unprintedWords}`, isWrong: true, nearest };
        continue;
      }
      if (undeclared.includes(kind)) {
        const message = `${subject}, which no role declares and no program prints: state its \`protocol\``;
        yield { message, isWrong: true, nearest: nearestWord(kind, declared) };
        continue;
      }
      if (!comesFromWorld && mayBeRecorded(kind, declared, texts())) continue;
      const reason = comesFromWorld
        ? 'which no world observes: `orrery doctor --properties` lists what worlds do'
        : 'which no role declares under "records"';
      const message = `${subject}, ${reason}`;
      const isWrong = comesFromWorld || !isInvariant || declared.some((declaredKind) => mayMean(kind, declaredKind));
      yield {
        message,
        isWrong,
        nearest: isWrong ? nearestWord(kind, comesFromWorld ? Object.keys(worldKinds) : declared) : undefined,
      };
    }
  }
}

/**
 * Matches the places where source code names kinds to read and not to record: a property's `watches`, and a measure's
 * `kind`.
 */
const readKindsPattern = /\bwatches\s*:\s*\[[^\]]*\]|\bkind\s*:\s*(['"`])[^'"`\n]*\1\s*,\s*field\b/gu;

/**
 * Matches a call that observes a kind with a computed name, such as `observe(kindOf(round), …)`. It does not match the
 * declaration of a property's method `observe(…) {`.
 */
const computedKindPattern = /\bobserve(?!\([^()]*\)\s*(?::\s*\w+\s*)?\{)\(\s*(?!\s|(['"])[^'"\n]*\1|`[^`$]*`)/u;

/** Matches a call that records a kind by a literal name. */
const recordedPattern = /\bobserve\(\s*(['"`])(?<kind>[^'"`\n]*)\1/gu;

function mayBeRecorded(kind: string, declared: readonly string[], texts: readonly string[] | undefined): boolean {
  const isMisspelt = declared.some((declaredKind) => looksLike(kind, declaredKind));
  if (texts === undefined) return !isMisspelt;
  const quoted = ["'", '"', '`'].map((quote) => `${quote}${kind}${quote}`);
  const textsWithoutReads = texts.map((text) => text.replaceAll(readKindsPattern, ''));
  const recorded = textsWithoutReads.flatMap((text) =>
    Array.from(text.matchAll(recordedPattern), ({ groups }) => groups!['kind']!),
  );
  if (recorded.includes(kind)) return true;
  return (
    !isMisspelt &&
    textsWithoutReads.some((text) => computedKindPattern.test(text) || quoted.some((word) => text.includes(word)))
  );
}

/** Follows what the nodes of a run record, and finds misspelt kinds. */
export class RecordedKinds {
  readonly findings: Finding[] = [];
  readonly #knownKinds: Set<string>;
  readonly #awaitedKinds: readonly string[];
  readonly #files: Readonly<Record<string, string>>;
  readonly #roles: Registry['roles'];

  /** `vocabulary` is the run's registry, and `files` has the paths of the scenario's own roles, by role. */
  constructor(vocabulary: Registry, files: Readonly<Record<string, string>>) {
    const awaited = new Set(
      [...vocabulary.roles.values()].flatMap((role) => readersOf(role).flatMap(({ kinds }) => kinds)),
    );
    this.#awaitedKinds = [...awaited];
    this.#knownKinds = new Set([...vocabulary.records.keys(), ...awaited]);
    this.#files = files;
    this.#roles = vocabulary.roles;
  }

  observe({ kind, role, node, at, sequence }: Observation): void {
    if (this.#knownKinds.has(kind) || isWorldKind(kind)) return;
    // A program cannot declare kinds. The awaited kinds have already been found in its code.
    if (this.#roles.get(role)?.isProgram === true) return;
    this.#knownKinds.add(kind);
    const intendedKind = this.#awaitedKinds.find((awaited) => looksLike(kind, awaited));
    if (intendedKind === undefined) return;
    const recorder = this.#files[role] ?? `the role ${role}`;
    const message = `${recorder} records "${kind}", which it does not declare, and "${intendedKind}" is waited for: correct the name, or declare it`;
    this.findings.push({ class: 'invalid', property: '', at, node, event: sequence, message, facts: [] });
  }
}
