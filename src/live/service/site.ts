/**
 * Gives a deployed node the data that its key `site` names. They are read at every start and stay in memory.
 *
 * The message of a refusal quotes nothing of the site, so it may be passed on. Its `output` is for the owner alone.
 */
import { existsSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import type { BlobStore } from '../../kernel/blobs.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { printable } from '../../kernel/plain-words.ts';
import { gunzipData } from '../../platform/gunzip.ts';
import { linesOf } from '../../platform/programs/program-output.ts';
import { stopIdlePrograms } from '../../platform/programs/program-pool.ts';
import type { SiteDefinition } from '../../protocols/sites.ts';
import { readNamedFiles } from '../../scenario/data/data-files.ts';
import type { Problem } from '../../scenario/problems.ts';
import type { Program } from '../../scenario/programs.ts';
import type { LoadedScenario } from './node-needs.ts';

type Sections = Readonly<Record<string, ValueMap>>;
type SiteNode = { readonly id: NodeId; readonly site?: string };
type WithSite = { readonly sections: Sections; readonly notes: readonly string[] };

const refusal = ({ id }: SiteNode, why: string, ...details: readonly string[]): Problem => ({
  at: { file: 'site' },
  path: '',
  message: printable(`${id} is refused: ${why}`),
  output: details.filter((line) => line !== '').map((line) => printable(line)),
});

/** The sections with the node's own data, whose blobs land in `shared`. */
export async function withSite(
  { scenario, registry }: LoadedScenario,
  node: SiteNode,
  { sections, shared }: { readonly sections: Sections; readonly shared: BlobStore },
  program: Program | undefined,
): Promise<WithSite | Problem> {
  const { id, site } = node;
  for (const [key, words] of Object.entries(scenario.sections)) {
    const definition = registry.sections.get(key)?.siteOf?.(words, id);
    if (definition === undefined) continue;
    if (site !== undefined && !existsSync(site)) return refusal(node, 'its key site names no file or folder', site);
    const read = await readData(definition, node, sections[key]!, shared);
    if ('message' in read) return read;
    const problem = program && (await checkProgram(program, definition, node, read.section));
    if (problem === undefined) return { sections: { ...sections, [key]: read.section }, notes: read.notes };
    await stopIdlePrograms();
    return problem;
  }
  const idle = `warning: site has no effect, because the scenario has ${id} read no data of its own.`;
  return { sections, notes: site === undefined ? [] : [idle] };
}

async function readData(
  { data }: SiteDefinition,
  node: SiteNode,
  section: ValueMap,
  shared: BlobStore,
): Promise<{ readonly section: ValueMap; readonly notes: readonly string[] } | Problem> {
  if (data === undefined) return { section, notes: [] };
  if (node.site === undefined) return refusal(node, 'it has no data: name their file or folder with site or --site');
  const path = resolve(node.site);
  const name = data.fileOf(basename(path));
  const { files, problems, notes } = await readNamedFiles([name], { folders: undefined, beside: dirname(path) });
  if (problems.length > 0) return refusal(node, 'its data cannot be read', ...problems);
  const read = data.read(section, files.get(name)!, { gunzip: gunzipData, write: (bytes) => shared.put(bytes) });
  if ('refused' in read) return refusal(node, read.refused, read.detail);
  return { section: { ...section, ofNodes: { [node.id]: read.options } }, notes: [...notes, printable(read.note)] };
}

/** Starts a program that has not answered yet, so that a broken one shows now, and no round waits for its start. */
async function checkProgram(
  { definition, pool, opening }: Program,
  { whyOtherProgram }: SiteDefinition,
  node: SiteNode,
  section: ValueMap,
): Promise<Problem | undefined> {
  if (opening !== undefined || typeof pool === 'string') return undefined;
  let output = '';
  const answer = await pool.call(() => definition.opening({ files: new Map(), gunzip: gunzipData }, section), {
    timeoutMs: definition.timeoutMs,
    log: (text) => (output = (output + text).slice(-65_536)),
  });
  if ('fault' in answer) {
    const details = [`"${definition.command}" ${answer.fault}`, ...linesOf(output).slice(-12)];
    return refusal(node, `its ${definition.key} does not start`, ...details);
  }
  const why = whyOtherProgram(section, answer.head);
  return why === undefined ? undefined : refusal(node, why);
}
