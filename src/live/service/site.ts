/**
 * Gives a deployed node the data that its key `site` names. They are read at every start and stay in memory.
 *
 * A node whose data or program do not fit the scenario still starts: it tells the others, who would else wait for it.
 */
import { existsSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import type { BlobStore } from '../../kernel/blobs.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { printable } from '../../kernel/plain-words.ts';
import { gunzipData } from '../../platform/gunzip.ts';
import { linesOf } from '../../platform/programs/program-output.ts';
import type { SiteDefinition } from '../../protocols/sites.ts';
import { readNamedFiles } from '../../scenario/data/data-files.ts';
import type { Problem } from '../../scenario/problems.ts';
import type { Program } from '../../scenario/programs.ts';
import type { LoadedScenario } from './node-needs.ts';

type Sections = Readonly<Record<string, ValueMap>>;

interface WithSite {
  readonly sections: Sections;
  readonly notes: readonly string[];
  /** Why the node takes no part. It quotes nothing of the site, so it may be passed on; the notes may not. */
  readonly refused?: string;
}

type Refusal = { readonly refused: string; readonly notes: readonly string[] };
type Reading = Refusal | { readonly options: ValueMap; readonly notes: readonly string[] };

const wrongKey = (message: string): Problem => ({ at: { file: 'site' }, path: '', message });

/** The sections with the node's own data, whose blobs land in `shared`. */
export async function withSite(
  { scenario, registry }: LoadedScenario,
  { id, site }: { readonly id: NodeId; readonly site?: string },
  { sections, shared }: { readonly sections: Sections; readonly shared: BlobStore },
  program: Program | undefined,
): Promise<WithSite | Problem> {
  for (const [key, words] of Object.entries(scenario.sections)) {
    const definition = registry.sections.get(key)?.siteOf?.(words, id);
    if (definition === undefined) continue;
    if (site === undefined ? definition.data !== undefined : !existsSync(site)) {
      const output = site === undefined ? [] : [printable(`${site} does not exist`)];
      return { ...wrongKey(`${id} has no data: name their file or folder with site or --site`), output };
    }
    const section = sections[key]!;
    const data = await readData(definition, site, section, shared);
    const read = 'refused' in data ? data : ((await checkProgram(program, definition, section)) ?? data);
    const options = 'refused' in read ? definition.refusing(read.refused) : read.options;
    const own = { ...sections, [key]: { ...section, ofNodes: { [id]: options } } };
    if (!('refused' in read)) return { sections: own, notes: read.notes.map((note) => printable(note)) };
    const lines = [`${id} is refused: ${read.refused}.`, ...read.notes].filter((line) => line !== '');
    return { sections: own, notes: lines.map((line) => printable(`warning: ${line}`)), refused: read.refused };
  }
  const idle = `warning: site has no effect, because the scenario has ${id} read no data of its own.`;
  return { sections, notes: site === undefined ? [] : [idle] };
}

async function readData(
  { data }: SiteDefinition,
  site: string | undefined,
  section: ValueMap,
  shared: BlobStore,
): Promise<Reading> {
  if (data === undefined || site === undefined) return { options: {}, notes: [] };
  const path = resolve(site);
  const name = data.fileOf(basename(path));
  const { files, problems, notes } = await readNamedFiles([name], { folders: undefined, beside: dirname(path) });
  if (problems.length > 0) return { refused: 'its data cannot be read', notes: problems };
  const read = data.read(section, files.get(name)!, { gunzip: gunzipData, write: (bytes) => shared.put(bytes) });
  return { ...read, notes: [...notes, 'refused' in read ? read.detail : read.note] };
}

/** Starts a program that has not answered yet, so that a broken one shows now, and no round waits for its start. */
async function checkProgram(
  program: Program | undefined,
  { whyOtherProgram }: SiteDefinition,
  section: ValueMap,
): Promise<Refusal | undefined> {
  if (program === undefined) return undefined;
  const { definition, pool, opening } = program;
  if (opening !== undefined || typeof pool === 'string') return undefined;
  const request = definition.opening({ files: new Map(), gunzip: gunzipData }, section);
  if (request === undefined) return undefined;
  let output = '';
  const answer = await pool.call(() => request, {
    timeoutMs: definition.timeoutMs,
    log: (text) => (output = (output + text).slice(-65_536)),
  });
  if ('fault' in answer) {
    const notes = [`"${definition.command}" ${answer.fault}`, ...linesOf(output).slice(-12)];
    return { refused: `its ${definition.key} does not start`, notes };
  }
  const why = whyOtherProgram(section, answer.head);
  return why === undefined ? undefined : { refused: why, notes: [] };
}
