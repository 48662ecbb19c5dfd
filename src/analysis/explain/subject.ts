/**
 * What `why` explains: the scenario of a run folder, or a scenario file with its seed and overrides.
 *
 * A folder gives the trace hash that the rerun must reproduce. Errors come back as messages; nothing is executed or
 * written here.
 */
import { stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { FolderRefused } from '../../platform/refused.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { openRunFolder, refuseDirectRun } from '../../run/folder/open.ts';
import { runFiles } from '../../run/folder/place.ts';
import { readDataFiles } from '../../scenario/data/data-files.ts';
import { loadScenario } from '../../scenario/load.ts';
import { problemText } from '../../scenario/problems.ts';
import { namesSources } from '../../scenario/project-name.ts';
import { kindOfPhrase } from '../../scenario/properties/expectations.ts';
import type { Registry } from '../../scenario/registry.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { refuseForeignCode } from '../../scenario/roles/foreign-code.ts';
import type { OpenOptions } from '../../scenario/subprocesses/programs.ts';
import type { WhyRequest } from './explain.ts';

export interface SubjectRequest {
  /** A run folder or a scenario file. */
  readonly path: string;
  readonly seed?: number;
  readonly overrides: readonly string[];
  readonly systems: readonly SystemDefinition[];
  readonly dataFolder: string | undefined;
  /** How the scenario's program is opened, if it names one. */
  readonly opening?: OpenOptions;
}

/** A run that can be explained. */
export interface Subject {
  readonly scenario: ResolvedScenario;
  /** The scenario's file. */
  readonly file: string;
  readonly registry: Registry;
  readonly files: ReadonlyMap<string, Uint8Array>;
  /** The scenario's own roles, by absolute path. */
  readonly roleFiles: readonly string[];
  /** The hash that the trace must have; null where no run is stored. */
  readonly trace: string | null;
  readonly stored: WhyRequest['stored'];
  /** What the user should know although nothing is wrong, a sentence each. */
  readonly notes: readonly string[];
}

export type FoundSubject =
  | { readonly kind: 'found'; readonly subject: Subject }
  /** The stored run passed, so there is no need to run it again. */
  | { readonly kind: 'passed'; readonly scenario: string; readonly folder: string; readonly trace: string }
  | { readonly kind: 'refused'; readonly messages: readonly string[] };

const refuse = (...messages: readonly string[]): FoundSubject => ({ kind: 'refused', messages });

/** Finds the run to explain. */
export async function findSubject(request: SubjectRequest): Promise<FoundSubject> {
  const { path, seed, overrides } = request;
  if (namesSources(path)) return load(request, path, null);
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) return refuse(`orrery: ${path} does not exist`);
  if (found.isFile()) return load(request, path, null);
  if (seed !== undefined || overrides.length > 0) {
    return refuse('orrery: --seed and --set go with a scenario file; a run folder has its own');
  }
  try {
    const stored = openRunFolder(path, { sha256: sha256Node });
    stored.close();
    if (stored.verdict.trace === '-') {
      return refuse(`orrery: the run in ${path} has no trace, so there is nothing to run again`);
    }
    if (stored.verdict.verdict !== 'pass') refuseDirectRun(stored.verdict, path, 'explain');
    if (stored.verdict.verdict === 'pass') {
      const passed = await load(request, join(stored.path, runFiles.scenario), stored.verdict.trace);
      return passed.kind === 'found' && expectsViolation(passed.subject)
        ? passed
        : { kind: 'passed', scenario: stored.verdict.scenario, folder: stored.path, trace: stored.verdict.trace };
    }
    const findings = stored.verdict.findings.map((finding) => ({ facts: [], ...finding }));
    return await load(request, join(stored.path, runFiles.scenario), stored.verdict.trace, {
      folder: stored.path,
      findings,
    });
  } catch (error) {
    if (!(error instanceof FolderRefused)) throw error;
    return refuse(`orrery: ${error.message}`);
  }
}

export const expectsViolation = ({ scenario }: Subject): boolean =>
  scenario.expect.some(({ kind }) => kind === 'breaks');

/**
 * Changes a run so that the violations which `breaks` expects become findings. That changes the header of its trace.
 */
export function withBreaksAsFailures(subject: Subject): Subject {
  const { scenario, registry } = subject;
  const expect = scenario.expect.map((line) =>
    line.kind === 'breaks' ? { ...line, kind: kindOfPhrase(registry, line.phrase, 'breaks')! } : line,
  );
  return { ...subject, scenario: { ...scenario, expect }, trace: null, stored: undefined };
}

async function load(
  request: SubjectRequest,
  file: string,
  trace: string | null,
  stored?: Subject['stored'],
): Promise<FoundSubject> {
  const { seed, overrides, systems, dataFolder } = request;
  const loaded = await loadScenario({
    file,
    overrides,
    systems,
    ...(seed !== undefined && { seed }),
    ...refuseForeignCode(file),
  });
  if (loaded.kind === 'refused') return refuse(...loaded.problems.map(problemText));
  const { scenario, registry, notes } = loaded;
  if (scenario.world !== 'sim') {
    const advice = scenario.world === 'direct' ? ': add --set world=sim' : '';
    return refuse(`orrery: only simulated runs can be explained; this one ran in "${scenario.world}"${advice}`);
  }
  const data = await readDataFiles(scenario, registry, loaded.place, dataFolder, request.opening);
  if (data.kind === 'refused') return refuse(...data.problems.map(problemText));
  const roleFiles = Object.values(scenario.roles).map((role) => resolve(dirname(file), role));
  const told = [...notes, ...data.notes];
  return {
    kind: 'found',
    subject: { scenario, file, registry, files: data.files, roleFiles, trace, stored, notes: told },
  };
}
