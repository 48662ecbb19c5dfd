/**
 * Detects misspelt kinds of observations, which would let a violated property pass unnoticed.
 *
 * A role need not declare what it records, and a property may watch an undeclared kind. So an undeclared kind is
 * refused only in these cases.
 *
 * A *watched* kind is refused if it looks like a typo of a declared one. It is also refused if the code of the
 * scenario's roles neither mentions it elsewhere nor computes any kind, because nothing can record it then. Invariants
 * are an exception: they come with every role of their protocol, and a role outside the scenario may record what they
 * watch. That is only reported.
 *
 * A *recorded* kind is refused if it looks like a typo of one that a property or a measure waits for.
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

/** What looks at observations, and the kinds that it looks at. */
interface Reader {
  readonly what: 'expectation' | 'measure';
  readonly name: string;
  readonly isInvariant: boolean;
  readonly kinds: readonly string[];
  /** Those of `kinds` for which a property names no protocol. */
  readonly undeclared?: readonly string[];
}

const readerOf = ({ name, watches, watchesUndeclared = [] }: Property, isInvariant: boolean): Reader => ({
  what: 'expectation',
  name,
  isInvariant,
  kinds: watches.filter((kind) => !isStateKind(kind)),
  undeclared: watchesUndeclared,
});

/** A role, or a file of properties in the form of one. */
type ReaderOwner = Pick<RoleDefinition, 'protocols' | 'invariants' | 'phrases' | 'measures' | 'isProgram'>;

function readersOf(role: ReaderOwner): Reader[] {
  return [role, ...role.protocols].flatMap(({ invariants = [], phrases = [], measures = [] }): Reader[] => [
    ...invariants.map((property) => readerOf(property, true)),
    ...phrases.map((property) => readerOf(property, false)),
    ...measures.map(({ name, kind }) => ({ what: 'measure' as const, name, isInvariant: false, kinds: [kind] })),
  ]);
}

/** A kind that is looked at and cannot come, as a sentence that follows the name of the role's file. */
export interface UnknownKind {
  readonly message: string;
  readonly nearest: string | undefined;
  /** Whether it is surely a mistake. */
  readonly isWrong: boolean;
}

/** What is known where a role is checked against the observations of its scenario. */
export interface KindsKnown {
  /** All kinds that roles declare. */
  readonly declared: readonly string[];
  /** Names of phrases and measures that the scenario asks for; invariants hold without that. */
  readonly asked: ReadonlySet<string>;
  /** The code of the scenario's own roles; undefined where it is not at hand, or not all of it. */
  readonly texts: () => readonly string[] | undefined;
  readonly printed: readonly PrintedKinds[];
}

/** The kinds that something of a role is judged by and that cannot come. */
export function* unknownKindsOf(
  role: ReaderOwner,
  { declared, asked, texts, printed }: KindsKnown,
): Generator<UnknownKind, void, undefined> {
  for (const { what, name, isInvariant, kinds, undeclared = [] } of readersOf(role)) {
    if (!isInvariant && !asked.has(name)) continue;
    for (const kind of kinds) {
      if (declared.includes(kind) || Object.hasOwn(worldKinds, kind)) continue;
      const isOfWorld = isWorldKind(kind);
      const subject = `the ${what} "${name}" ${what === 'expectation' ? 'watches' : 'reads'} "${kind}"`;
      if (printed.some((some) => some.has(kind))) continue;
      if (!isOfWorld && role.isProgram === true) {
        const nearest = nearestWord(kind, [...declared, ...printed.flatMap((some) => some.near(kind))]);
        yield { message: `${subject}, but ${unprintedWords}`, isWrong: true, nearest };
        continue;
      }
      if (undeclared.includes(kind)) {
        const message = `${subject}, which no role declares and no program prints: state its \`protocol\``;
        yield { message, isWrong: true, nearest: nearestWord(kind, declared) };
        continue;
      }
      if (!isOfWorld && mayBeRecorded(kind, declared, texts())) continue;
      const reason = isOfWorld
        ? 'which no world observes: `orrery doctor --properties` lists what worlds do'
        : 'which no role declares under "records"';
      const message = `${subject}, ${reason}`;
      const isWrong = isOfWorld || !isInvariant || declared.some((right) => mayMean(kind, right));
      yield {
        message,
        isWrong,
        nearest: isWrong ? nearestWord(kind, isOfWorld ? Object.keys(worldKinds) : declared) : undefined,
      };
    }
  }
}

/** Where a text names kinds to look at, and not to record: lists of properties, and measures. */
const lookedAtPattern = /\bwatches\s*:\s*\[[^\]]*\]|\bkind\s*:\s*(['"`])[^'"`\n]*\1\s*,\s*field\b/gu;

/**
 * Where a kind is observed whose name is computed: `observe(kindOf(round), …)`. A property's method `observe(…) {` is
 * no such call.
 */
const workedOutPattern = /\b(?:record|observe(?!\([^()]*\)\s*(?::\s*\w+\s*)?\{))\(\s*(?!\s|(['"])[^'"\n]*\1|`[^`$]*`)/u;

/** Where a kind is recorded by its name. */
const recordedPattern = /\b(?:record|observe)\(\s*(['"`])(?<kind>[^'"`\n]*)\1/gu;

function mayBeRecorded(kind: string, declared: readonly string[], texts: readonly string[] | undefined): boolean {
  const isMisspelt = declared.some((right) => looksLike(kind, right));
  if (texts === undefined) return !isMisspelt;
  const quoted = ["'", '"', '`'].map((quote) => `${quote}${kind}${quote}`);
  const others = texts.map((text) => text.replaceAll(lookedAtPattern, ''));
  const recorded = others.flatMap((text) =>
    Array.from(text.matchAll(recordedPattern), ({ groups }) => groups!['kind']!),
  );
  if (recorded.includes(kind)) return true;
  return (
    !isMisspelt && others.some((text) => workedOutPattern.test(text) || quoted.some((word) => text.includes(word)))
  );
}

/** Follows what the nodes of a run record, and finds misspelt kinds. */
export class RecordedKinds {
  readonly findings: Finding[] = [];
  readonly #known: Set<string>;
  readonly #awaited: readonly string[];
  readonly #files: Readonly<Record<string, string>>;
  readonly #roles: Registry['roles'];

  /** `vocabulary` is that of the run; `files` are those of its own roles, by name. */
  constructor(vocabulary: Registry, files: Readonly<Record<string, string>>) {
    const awaited = new Set(
      [...vocabulary.roles.values()].flatMap((role) => readersOf(role).flatMap(({ kinds }) => kinds)),
    );
    this.#awaited = [...awaited];
    this.#known = new Set([...vocabulary.records.keys(), ...awaited]);
    this.#files = files;
    this.#roles = vocabulary.roles;
  }

  observe({ kind, role, node, at, sequence }: Observation): void {
    if (this.#known.has(kind) || isWorldKind(kind)) return;
    // A program cannot declare a kind. What is waited for has been found in its code.
    if (this.#roles.get(role)?.isProgram === true) return;
    this.#known.add(kind);
    const meant = this.#awaited.find((awaited) => looksLike(kind, awaited));
    if (meant === undefined) return;
    const who = this.#files[role] ?? `the role ${role}`;
    const message = `${who} records "${kind}", which it does not declare, and "${meant}" is waited for: correct the name, or declare it`;
    this.findings.push({ class: 'invalid', property: '', at, node, event: sequence, message, facts: [] });
  }
}
