/** The models that check built-in systems. Each loads its system only when it is asked for. */

const loaders = {
  'committee-change': () => import('./learning/models/committee-change.ts'),
  handshake: () => import('./peers/models/handshake.ts'),
  market: () => import('./market/models/market.ts'),
  matchmaking: () => import('./swarm/models/matchmaking.ts'),
  'noise-payloads': () => import('./peers/models/noise-payloads.ts'),
  placement: () => import('./inference/models/placement.ts'),
  'round-commit': () => import('./learning/models/round-commit.ts'),
  'secure-sum': () => import('./learning/models/secure-sum.ts'),
  'session-move': () => import('./tunnels/models/session-move.ts'),
  simplex: () => import('./chain/models/simplex.ts'),
};

/** The name of a model that checks a built-in system. */
export type BuiltInModelName = keyof typeof loaders;

type Modules = { readonly [Name in BuiltInModelName]: Awaited<ReturnType<(typeof loaders)[Name]>> };

const loaderByName: { readonly [Name in BuiltInModelName]: () => Promise<Modules[Name]> } = loaders;

/**
 * Loads a model of a built-in system. Export the result's `model` as the default of a file for `orrery check`, or build
 * on it to check properties of your own.
 *
 * @example
 * ```ts
 * import { builtInModel } from 'orrery/checker';
 *
 * const { model } = await builtInModel('session-move');
 * export default model;
 * ```
 */
export async function builtInModel<Name extends BuiltInModelName>(name: Name): Promise<Modules[Name]> {
  if (!Object.hasOwn(loaders, name)) {
    throw new Error(`there is no built-in model "${name}"; choose one of ${Object.keys(loaders).join(', ')}`);
  }
  return loaderByName[name]();
}
