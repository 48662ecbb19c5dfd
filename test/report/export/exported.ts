/** A recorded run in a format, as a reader of that format gets it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { exportRun, type ExportFormat } from '../../../src/report/export/export-run.ts';
import { record, storm, withoutReport, type Recorded } from '../recorded-runs.ts';

/** When the run begins, for formats that have dates. */
export const beginUnixUs = Date.UTC(2_000, 0) * 1_000;

/** Records the storm for all tests of a file. */
export async function recordStorm(): Promise<Recorded> {
  const place = mkdtempSync(join(tmpdir(), 'orrery-export-'));
  afterAll(() => rmSync(place, { recursive: true, force: true }));
  return record(storm, [], withoutReport, place);
}

export async function exported(folder: string, format: ExportFormat): Promise<Buffer> {
  const { bytes } = await exportRun({ folder, format, systems, beginUnixUs });
  return Buffer.concat([...bytes]);
}

/** Lines of JSON, each as what it holds. */
export function jsonLinesIn(bytes: Buffer): unknown[] {
  return bytes
    .toString('utf8')
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as unknown);
}

/** A step as the format `jsonl` has it. */
export interface StepLine {
  readonly kind: 'step';
  readonly step: number;
  readonly atUs: number;
  readonly node: string;
  readonly event: { readonly type: string; readonly from?: string; readonly message?: unknown };
  readonly cause: { readonly step: number; readonly waitedFor: string; readonly frame: number | null } | null;
  readonly sent: readonly { readonly frame: number; readonly to: string; readonly message: unknown }[];
  readonly commands: readonly { readonly type: string; readonly event?: string }[];
  readonly observations: readonly { readonly observation: string }[];
}

/** The steps of a run, in their order. */
export async function stepsOf(folder: string): Promise<StepLine[]> {
  const lines = jsonLinesIn(await exported(folder, 'jsonl')) as { readonly kind: string }[];
  return lines.filter(({ kind }) => kind === 'step') as StepLine[];
}
