/** Checks what a strategy of two functions declares, in TypeScript or in a trainer, and brings it into one form. */
import * as Schema from 'effect/Schema';
import { compareText } from '../../kernel/ids.ts';
import { TaskRefused } from '../../kernel/node/tasks.ts';
import { printable } from '../../kernel/text/plain-words.ts';
import { isObject } from '../../kernel/user-code/user-calls.ts';
import type { Model } from '../models/models.ts';
import { isTensorName, listShapesOfModel } from '../own-jobs/tensors.ts';
import { functionNames, nameLists, namesMax, SumShapeSchema, type Algorithm } from './algorithm.ts';
import { guarded } from './checks.ts';
import type { SumShape, SumSizes } from './two-functions.ts';

type Fields = Readonly<Record<string, unknown>>;

/** The part of an `Algorithm` that follows from the user's code alone. */
export type Declarations = Pick<Algorithm, keyof typeof nameLists | 'functions' | 'sums' | 'weighs'>;

const listKeys = Object.keys(nameLists) as (keyof typeof nameLists)[];
const knownKeys = ['options', ...listKeys, 'sums', 'weighs', ...functionNames];

/** The functions are given these, so no state may have such a name. */
const givenNames =
  'weights options worker isStateLost mean sum replies count workers share rate job loss samples'.split(' ');

function refuse(strategy: string, words: string): never {
  throw new TaskRefused(printable(`strategy ${strategy}: ${words}`));
}

function readNames(strategy: string, key: string, value: unknown = []): readonly string[] {
  const isName = (name: unknown): boolean => typeof name === 'string' && /^[A-Za-z_]\w{0,63}$/u.test(name);
  const isList = Array.isArray(value) && value.length <= namesMax && new Set(value).size === value.length;
  if (isList && value.every(isName) && !value.includes('__proto__')) return value;
  return refuse(strategy, `${key} must be a list of up to ${namesMax} different names, such as ['control']`);
}

function readSums(strategy: string, given: unknown): Algorithm['sums'] {
  const byName = Array.isArray(given)
    ? Object.fromEntries(readNames(strategy, 'sums', given).map((name) => [name, 'model']))
    : given;
  if (!isObject(byName)) refuse(strategy, 'sums must be a list of names, or have a shape under each name');
  const sums = readNames(strategy, 'sums', Object.keys(byName)).map((name) => {
    const shape = byName[name];
    const hasNames = (shapes: SumShape): boolean =>
      typeof shapes === 'string' || Object.keys(shapes).every(isTensorName);
    if (!Schema.is(SumShapeSchema)(shape) || !hasNames(shape)) {
      refuse(strategy, `the shape of the sum ${name} must be 'model', a list such as [10, 32], or such lists by name`);
    }
    if (name === 'update' && shape !== 'model') {
      refuse(strategy, "the sum update has the shape 'model': take another name");
    }
    return { name, shape };
  });
  const rankOf = ({ name, shape }: (typeof sums)[number]): number =>
    name === 'update' ? 0 : shape === 'model' ? 1 : 2;
  return sums.toSorted((a, b) => rankOf(a) - rankOf(b) || compareText(a.name, b.name));
}

function refuseClashes(strategy: string, declared: Declarations): void {
  const { serverState, broadcast, addressed, workerState, replies } = declared;
  const states = [...new Set([...serverState, ...broadcast]), ...addressed, ...workerState];
  const clash = states.find((name, place) => givenNames.includes(name) || states.indexOf(name) < place);
  if (clash !== undefined) {
    const why = givenNames.includes(clash) ? 'the functions get or return it already' : 'two kinds of state have it';
    refuse(strategy, `no state can have the name ${clash}, because ${why}`);
  }
  const taken = replies.find((name) => name === 'from' || name === 'samples');
  if (taken !== undefined) refuse(strategy, `every reply has ${taken} already: take it out of replies`);
}

function refuseIncomplete(strategy: string, declared: Declarations): void {
  const { functions, sums, replies, serverState, broadcast, addressed, workerState } = declared;
  const sendsOnlyUpdate = sums.length === 1 && sums[0]!.name === 'update';
  if (sums.length > 0 && replies.length > 0) refuse(strategy, 'it has both sums and replies: put all under replies');
  if (sums.length + replies.length === 0) refuse(strategy, 'its workers send nothing: name something under sums');
  if (!functions.includes('local') && !(sendsOnlyUpdate && workerState.length + addressed.length === 0)) {
    refuse(strategy, 'without local, workers send only update and keep nothing: add local');
  }
  if (
    !functions.includes('combine') &&
    !(sendsOnlyUpdate && serverState.length + broadcast.length + addressed.length === 0)
  ) {
    refuse(strategy, 'without combine, the server only adds the mean of update to the model: add combine');
  }
}

/** `sizes` are for a function under `sums`. Throws `TaskRefused`. */
export function readDeclarations(strategy: string, definition: Fields, sizes: SumSizes): Declarations {
  const unknown = Object.keys(definition).find((key) => !knownKeys.includes(key));
  if (unknown !== undefined) {
    refuse(strategy, `${unknown} is no part of a strategy with local or combine; expected ${knownKeys.join(', ')}`);
  }
  const functions = functionNames.filter((name) => definition[name] !== undefined);
  const notCallable = functions.find((name) => typeof definition[name] !== 'function');
  if (notCallable !== undefined) refuse(strategy, `${notCallable} must be a function`);
  const { weighs = 'rows', sums = definition['replies'] === undefined ? ['update'] : [] } = definition;
  if (weighs !== 'rows' && weighs !== 'equally') refuse(strategy, "weighs must be 'rows' or 'equally'");

  const lists = Object.fromEntries(listKeys.map((key) => [key, readNames(strategy, key, definition[key])]));
  const shapes = typeof sums === 'function' ? guarded(`strategy ${strategy}: sums`, () => sums(sizes)) : sums;
  const declared = {
    ...(lists as Record<(typeof listKeys)[number], string[]>),
    functions,
    weighs,
    sums: readSums(strategy, shapes),
  } as const;
  refuseClashes(strategy, declared);
  refuseIncomplete(strategy, declared);
  return declared;
}

/** What a function under `sums` is given. */
export const describeSizes = (model: Model, data: Algorithm['data'], options: SumSizes['options']): SumSizes => ({
  shapes: listShapesOfModel(model),
  inputShape: [...(data?.shape ?? [])],
  outputs: data?.classes ?? 0,
  options: { ...options },
});

/**
 * All declared names, each behind its kind. A site gets the `Algorithm` from the coordinator, and compares these with its
 * own code. Otherwise a coordinator could declare a worker's state to be a reply, or a broadcast to be addressed.
 */
export const listDeclaredNames = (declared: Declarations): string[] =>
  [
    ...declared.sums.map(({ name }) => `sums ${name}`),
    ...listKeys.flatMap((key) => declared[key].map((name) => `${key} ${name}`)),
  ].sort();
