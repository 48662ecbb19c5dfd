/**
 * Small models for tests of the checker: graphs given by their edges, and random little programs whose
 * footprints follow from their text.
 */
import { fc } from '@fast-check/vitest';
import type { ActionGroup, Model, ModelProperty } from '../../../src/checker/model.ts';

/** A graph: for each state the states that follow; an edge to null changes nothing. */
export type Graph = readonly (readonly (number | null)[])[];

/** A model that walks along a graph; `marked` are the states in which its property holds. */
export function graphModel(
  graph: Graph,
  kind: ModelProperty<number>['kind'],
  marked: ReadonlySet<number>,
  first: readonly number[] = [0],
): Model<number, number> {
  return {
    name: 'graph',
    about: 'Walks along the edges of a graph.',
    init: () => first,
    actions: (state) => graph[state]!.map((_, edge) => edge),
    next: (state, edge) => graph[state]![edge]!,
    properties: [{ name: 'marked', kind, holds: (state) => marked.has(state) }],
    actionText: (edge) => `edge ${edge}`,
    fingerprint: (state, words) => words.word(state),
  };
}

/** Graphs of at most `statesMax` states with up to three edges each. */
export function graphs(statesMax: number): fc.Arbitrary<Graph> {
  return fc.integer({ min: 1, max: statesMax }).chain((count) => {
    const target = fc.option(fc.integer({ min: 0, max: count - 1 }), { freq: 8, nil: null });
    return fc.array(fc.array(target, { maxLength: 3 }), { minLength: count, maxLength: count });
  });
}

/** Steps from the first states to each state that can be reached. */
export function distancesIn(graph: Graph, first: readonly number[] = [0]): ReadonlyMap<number, number> {
  const distances = new Map(first.map((state) => [state, 0]));
  for (const [state, distance] of distances) {
    for (const next of graph[state]!) if (next !== null && !distances.has(next)) distances.set(next, distance + 1);
  }
  return distances;
}

/** When its process stands at `from` and the guard holds, the process moves to `to` and the effect happens. */
export interface ProgramLine {
  readonly process: number;
  readonly from: number;
  readonly to: number;
  readonly guard: { readonly variable: number; readonly value: number } | null;
  readonly effect: { readonly variable: number; readonly value: number } | { readonly bit: number } | null;
}

/**
 * Conditions that a property combines by "and". Variables 0 and 1 are shared, 2 is a set of bits, the
 * rest are places of processes.
 */
export interface ProgramProperty {
  readonly kind: 'always' | 'sometimes';
  readonly conditions: readonly { readonly variable: number; readonly value: number }[];
}

export interface Program {
  readonly processes: number;
  readonly lines: readonly ProgramLine[];
  readonly properties: readonly ProgramProperty[];
  /** Whether each line is a group of actions, or each process one. */
  readonly isFine: boolean;
  /** Whether properties say what they await, or only what they read. */
  readonly isAimed: boolean;
}

const sharedVariables = 3;
const bits = 2;

export const programs: fc.Arbitrary<Program> = fc.integer({ min: 2, max: 4 }).chain((processes) => {
  const small = fc.integer({ min: 0, max: 2 });
  // Every property is false of a program's first state, and most lines lead on, so that there is something to find.
  const line = fc.record({
    process: fc.integer({ min: 0, max: processes - 1 }),
    from: small,
    to: small,
    guard: fc.option(fc.record({ variable: fc.integer({ min: 0, max: 2 }), value: small })),
    effect: fc.option(
      fc.oneof(
        fc.record({ variable: fc.integer({ min: 0, max: 1 }), value: small }),
        fc.record({ bit: fc.integer({ min: 0, max: bits - 1 }) }),
      ),
    ),
  });
  const condition = fc.record({
    variable: fc.integer({ min: 0, max: sharedVariables + processes - 1 }),
    value: fc.integer({ min: 1, max: 2 }),
  });
  const property = fc.record({
    kind: fc.constantFrom('always' as const, 'sometimes' as const),
    conditions: fc.array(condition, { minLength: 1, maxLength: 2 }),
  });
  return fc.record({
    processes: fc.constant(processes),
    lines: fc.array(line, { minLength: 4, maxLength: 12 }),
    properties: fc.array(property, { minLength: 1, maxLength: 2 }),
    isFine: fc.boolean(),
    isAimed: fc.boolean(),
  });
});

type ProgramState = readonly number[];

const nameOf = (variable: number): string => `variable ${variable}`;

/** The model of a program, with a reduction that follows from its text. */
export function programModel({
  processes,
  lines,
  properties,
  isFine,
  isAimed,
}: Program): Model<ProgramState, ProgramLine> {
  const placeOf = (process: number): number => sharedVariables + process;
  const fails = (state: ProgramState, line: ProgramLine): number | null => {
    if (state[placeOf(line.process)] !== line.from) return placeOf(line.process);
    return line.guard !== null && state[line.guard.variable] !== line.guard.value ? line.guard.variable : null;
  };
  const groups = isFine
    ? lines.map((line) => groupOf([line]))
    : Array.from({ length: processes }, (_, process) => groupOf(lines.filter((line) => line.process === process)));
  const linesOf = (group: number): readonly ProgramLine[] =>
    isFine ? [lines[group]!] : lines.filter((line) => line.process === group);
  return {
    name: 'program',
    about: 'Runs a little program of several processes.',
    init: () => [Array.from({ length: sharedVariables + processes }, () => 0)],
    actions: (state) => lines.filter((line) => fails(state, line) === null),
    next: (state, line) => {
      const changed = [...state];
      changed[placeOf(line.process)] = line.to;
      if (line.effect !== null && 'bit' in line.effect) changed[2] = state[2]! | (1 << line.effect.bit);
      else if (line.effect !== null) changed[line.effect.variable] = line.effect.value;
      return changed;
    },
    properties: properties.map(({ kind, conditions }, index) => {
      const isSo = (state: ProgramState): boolean =>
        conditions.every(({ variable, value }) => state[variable] === value);
      const all = conditions.map(({ variable }) => nameOf(variable));
      const awaits = (state: ProgramState): readonly string[] => {
        const unmet = conditions.find(({ variable, value }) => state[variable] !== value);
        return unmet === undefined ? all : [nameOf(unmet.variable)];
      };
      return {
        name: `${kind} ${index}`,
        kind,
        holds: kind === 'always' ? (state: ProgramState) => !isSo(state) : isSo,
        reads: all,
        ...(isAimed ? { awaits } : {}),
      };
    }),
    actionText: (line) => `line ${lines.indexOf(line)}`,
    reduction: {
      groups,
      groupOf: (line) => (isFine ? lines.indexOf(line) : line.process),
      awaits: (state, group) =>
        linesOf(group).flatMap((line) => {
          const failing = fails(state, line);
          // A process's own place is changed by the process alone, which is the group where groups are whole processes.
          return failing === null || (!isFine && failing === placeOf(line.process)) ? [] : [nameOf(failing)];
        }),
    },
  };

  function groupOf(ofGroup: readonly ProgramLine[]): ActionGroup {
    const places = ofGroup.map((line) => nameOf(placeOf(line.process)));
    const effects = ofGroup.flatMap(({ effect }) => (effect === null ? [] : [effect]));
    return {
      name: ofGroup.map((line) => String(lines.indexOf(line))).join(' '),
      reads: [...places, ...ofGroup.flatMap(({ guard }) => (guard === null ? [] : [nameOf(guard.variable)]))],
      writes: [...places, ...effects.flatMap((effect) => ('variable' in effect ? [nameOf(effect.variable)] : []))],
      adds: effects.some((effect) => 'bit' in effect) ? [nameOf(2)] : [],
    };
  }
}

/** The model of a program whose processes all have the lines of the first few, so that they are interchangeable. */
export function interchangeableModel({
  processes,
  lines,
  properties,
  ...rest
}: Program): Model<ProgramState, ProgramLine> {
  const everyProcess = Array.from({ length: processes }, (_, process) => process);
  const model = programModel({
    ...rest,
    processes,
    lines: everyProcess.flatMap((process) => lines.slice(0, 5).map((line) => ({ ...line, process }))),
    // Places of single processes are no matter for a property that has to say the same of renamed states.
    properties: properties.map(({ kind, conditions }) => ({
      kind,
      conditions: conditions.map(({ variable, value }) => ({ variable: variable % sharedVariables, value })),
    })),
  });
  return {
    ...model,
    symmetry: {
      nodes: processes,
      groups: [everyProcess],
      renamed: (state, { newNumberOf }) => {
        const renamed = [...state];
        for (const process of everyProcess) {
          renamed[sharedVariables + newNumberOf[process]!] = state[sharedVariables + process]!;
        }
        return renamed;
      },
    },
  };
}
