/** A hunt writes no run folders, so it stores the arguments of its first failure, for commands that name no run. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import { namesSources } from '../../scenario/project-name.ts';
import type { HuntResults } from './results.ts';

/** Relative to the working folder. */
const failurePath = join('hunts', 'latest-failure.json');

const format = 1;
const HuntFailure = Schema.Struct({
  format: Schema.Literal(format),
  file: Schema.String,
  seed: Schema.Int,
  set: Schema.Array(Schema.String),
  /** The hunt's page, which `why` completes. */
  page: Schema.optional(Schema.String),
});
export type HuntFailure = typeof HuntFailure.Type;

/** Stores the first failure of a hunt; a hunt without one removes the stored one. */
export function storeHuntFailure(
  root: string,
  { plan, tallies }: Pick<HuntResults, 'plan' | 'tallies'>,
  page?: string,
): void {
  const [failure] = plan.scenarios.flatMap(({ file, overrides, namesSeed }, index) =>
    tallies[index]!.failures.filter(({ verdict }) => verdict !== 'lost').map(({ firstSeed: seed }): HuntFailure => ({
      format,
      file,
      seed,
      page,
      set: namesSeed ? [...overrides, `seed=${seed}`] : overrides,
    })),
  );
  store(root, failure);
}

/** The same for the first find of a guided hunt. */
export function storeFind(root: string, find: { readonly path: string; readonly seed: number } | undefined): void {
  store(root, find && { format, file: find.path, seed: find.seed, set: [], page: locatePageOfFind(find.path) });
}

/** The page of the guided hunt that has written this file. */
export const locatePageOfFind = (path: string): string => join(path, '../../report.html');

function store(root: string, failure: HuntFailure | undefined): void {
  const path = join(root, failurePath);
  try {
    rmSync(path, { force: true });
    if (failure !== undefined) writeFileSync(path, `${JSON.stringify(failure)}\n`, { flag: 'wx' });
  } catch {
    // With --ledger or --out there may be no writable folder `hunts`. The hunt prints the full commands in any case.
  }
}

/** The latest hunt's failure, unless its file is missing, damaged or of a later format, or its scenario is gone. */
export function huntFailure(): HuntFailure | undefined {
  try {
    const failure = Schema.decodeUnknownSync(HuntFailure)(JSON.parse(readFileSync(failurePath, 'utf8')));
    return existsSync(failure.file) || namesSources(failure.file) ? failure : undefined;
  } catch {
    return undefined;
  }
}
