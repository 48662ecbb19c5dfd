/**
 * Tests a model's declared symmetry on the states of random walks, because the code cannot show whether it holds.
 *
 * A state and its renamed copy must agree in their properties, their canonical words (symmetry.ts) and, up to renaming,
 * their successors and the `look` of each node. A mistake is returned as text. Finding none proves nothing.
 */
import { present } from '../kernel/assert.ts';
import { drawWord, numberedKey, seedKey, type DrawKey } from '../kernel/draws.ts';
import { Fingerprints } from './fingerprint.ts';
import type { Model, Renaming, Symmetry } from './model.ts';
import { randomWalk, stepsFrom } from './random-walk.ts';
import { writeState } from './state-words.ts';
import { Renamings } from './symmetry.ts';
import { compareWords, WordWriter } from './words.ts';

export interface SampleSize {
  readonly walks: number;
  readonly stepsMax: number;
  readonly seed: number;
}

/** What is wrong with the symmetry, in one sentence; null when nothing was found. */
export function symmetryMistake<State>(
  model: Model<State, unknown>,
  { walks, stepsMax, seed }: SampleSize,
): string | null {
  const symmetry = present(model.symmetry, 'the symmetry of a model whose symmetry is tried');
  const key = seedKey(seed, 0x73796d6d);
  const renamings = new Renamings(symmetry.nodes);
  for (let walk = 0; walk < walks; walk += 1) {
    const path = randomWalk(model, seed + walk, stepsMax);
    for (const [step, state] of [path.first, ...path.steps.map((taken) => taken.state)].entries()) {
      const renaming = renamings.of(drawnNumbers(symmetry, numberedKey(key, walk, step)));
      const mistake = mistakeAt(model, symmetry, state, renaming);
      if (mistake === null) continue;
      return `${mistake}, with ${renamingText(renaming)}, after ${step} steps of the walk with seed ${seed + walk}`;
    }
  }
  return null;
}

function mistakeAt<State>(
  model: Model<State, unknown>,
  symmetry: Symmetry<State>,
  state: State,
  renaming: Renaming,
): string | null {
  const renamed = symmetry.renamed(state, renaming);
  for (const property of model.properties) {
    if (property.holds(state) !== property.holds(renamed)) return `"${property.name}" changes when nodes are renamed`;
  }
  const { newNumberOf } = renaming;
  if (symmetry.look !== undefined) {
    const different = newNumberOf.findIndex(
      (now, node) => symmetry.look!(state, node) !== symmetry.look!(renamed, now),
    );
    if (different >= 0) return `the look of node ${different} changes when nodes are renamed`;
  }
  if (!saysTheSame(model, symmetry, state, renaming, renamed)) {
    return 'fingerprintRenamed writes other words than the renamed state';
  }
  if (canonicalText(model, [state]) !== canonicalText(model, [renamed])) {
    return 'a state and the same state renamed have different canonical words';
  }
  const next = (from: State): readonly State[] => stepsFrom(model, from).map((step) => step.state);
  if (canonicalText(model, next(state)) !== canonicalText(model, next(renamed))) {
    return 'other states follow when nodes are renamed';
  }
  return null;
}

function saysTheSame<State>(
  model: Model<State, unknown>,
  symmetry: Symmetry<State>,
  state: State,
  renaming: Renaming,
  renamed: State,
): boolean {
  if (symmetry.fingerprintRenamed === undefined) return true;
  const quick = new WordWriter();
  const whole = new WordWriter();
  symmetry.fingerprintRenamed(state, renaming, quick);
  writeState(model, renamed, whole);
  return compareWords(quick, whole) === 0;
}

/** Canonical fingerprints of some states as one text, the same for every order of the states. */
function canonicalText<State>(model: Model<State, unknown>, states: readonly State[]): string {
  const fingerprints = new Fingerprints(model, { withSymmetry: true });
  const texts = states.map((state) => {
    fingerprints.take(state);
    return `${fingerprints.high},${fingerprints.low}`;
  });
  return texts.sort().join(' ');
}

/** A permutation within each group, drawn by sorting its members by keyed words. */
function drawnNumbers<State>({ nodes, groups }: Symmetry<State>, key: DrawKey): readonly number[] {
  const newNumberOf = Array.from({ length: nodes }, (_, node) => node);
  for (const group of groups) {
    const drawn = [...group].sort(
      (a, b) => drawWord(numberedKey(key, a), 0) - drawWord(numberedKey(key, b), 0) || a - b,
    );
    for (const [place, node] of drawn.entries()) newNumberOf[node] = group[place]!;
  }
  return newNumberOf;
}

function renamingText({ newNumberOf }: Renaming): string {
  const moved = newNumberOf.flatMap((now, node) => (now === node ? [] : [`${node} called ${now}`]));
  return moved.length === 0 ? 'nothing renamed' : `node ${moved.join(', ')}`;
}
