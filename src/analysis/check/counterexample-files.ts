/**
 * The output files of a check: its summary, and each counterexample as text and, if the model supports it, as a
 * scenario that `orrery run` replays.
 */
import { join, relative, resolve, sep } from 'node:path';
import type { Model, ScenarioText } from '../../checker/model.ts';
import { followPath, pathNumbers } from '../../checker/path.ts';
import type { CheckSummary } from './check-summary.ts';
import { pathLines } from './check-text.ts';

export interface CheckFiles {
  /** Names relative to the folder, with their contents. */
  readonly files: ReadonlyMap<string, string | Uint8Array>;
  /** Notes about the files for the user, one sentence each. */
  readonly notes: readonly string[];
}

/** The files of a counterexample's scenario, with what its user should know, or why there are none. */
export type ScenarioFiles =
  | { readonly files: CheckFiles['files']; readonly note?: string }
  | { readonly refused: string };

/** A path that violates a property, and the folder for its files. */
export interface Counterexample {
  readonly property: string;
  readonly numbers: string;
  readonly folder: string;
}

/** Turns a counterexample into a scenario. Returns undefined for a model that makes no scenarios. */
export function scenarioOfModel(
  model: Model<unknown, unknown>,
  file: string,
  { property, numbers, folder }: Counterexample,
): ScenarioText | undefined {
  if (model.scenarioOf === undefined) return undefined;
  const path = followPath(model, pathNumbers(numbers)!);
  return 'refused' in path ? path : model.scenarioOf(path, property, importPath(folder, file));
}

/** The files of a check that is to be kept in `folder`. */
export async function filesOfCheck(
  summary: CheckSummary,
  folder: string,
  scenarioOf: (counterexample: Counterexample) => Promise<ScenarioFiles | undefined>,
): Promise<CheckFiles> {
  const files = new Map<string, string | Uint8Array>([['check.json', `${JSON.stringify(summary, undefined, 2)}\n`]]);
  const notes: string[] = [];
  // A model that threw may throw again when the path is reconstructed; the summary has what is known.
  if (summary.check === 'crash') return { files, notes };
  for (const { name: property, verdict, path, circleFrom } of summary.properties) {
    if (verdict !== 'fails' || path === null) continue;
    const place = `counterexamples/${fileNameOf(property)}`;
    const title = `How "${property}" of ${summary.model} fails:`;
    const lines = [title, ...pathLines(path, circleFrom), '', path.replay];
    files.set(`${place}/path.txt`, `${lines.join('\n')}\n`);
    const scenario = await scenarioOf({ property, numbers: path.numbers, folder: join(folder, place) });
    if (scenario === undefined) continue;
    if ('refused' in scenario) {
      notes.push(`No scenario was written for the path on which "${property}" fails: ${scenario.refused}`);
      continue;
    }
    for (const [name, text] of scenario.files) files.set(`${place}/${name}`, text);
    notes.push(`How "${property}" fails, as a scenario: npx orrery run ${join(folder, place, 'scenario.yaml')}`);
    if (scenario.note !== undefined) notes.push(scenario.note);
  }
  return { files, notes };
}

/** Converts a property name to a folder name. */
function fileNameOf(property: string): string {
  return (
    property
      .toLowerCase()
      .replaceAll(/[^a-z0-9]+/gu, '-')
      .replaceAll(/^-+|-+$/gu, '')
      .slice(0, 60) || 'property'
  );
}

/** How a file in `folder` imports the model's file. */
function importPath(folder: string, file: string): string {
  const path = relative(resolve(folder), resolve(file)).split(sep).join('/');
  return path.startsWith('.') ? path : `./${path}`;
}
