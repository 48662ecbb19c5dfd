/** `orrery market jobs`: lists all jobs of a chain and the data products on offer, or shows one job or product. */
import { compareJobs, isOpenJob, jobColumns, jobsTable } from '../../../../actors/chain/explorer/job-summary.ts';
import { ownerStandingOf, type Overview } from '../../../../actors/market/explorer/overview.ts';
import { namingOf, productsTable, shortId } from '../../../../actors/market/explorer/tables.ts';
import type { ValueMap } from '../../../../kernel/codec.ts';
import { alignRows } from '../../../../kernel/text/aligned-lines.ts';
import { counted, printable } from '../../../../kernel/text/plain-words.ts';
import { productKey, type Product } from '../../../../protocols/market/data-leases/entries.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { localNamesOf } from '../../../chain/cli/accounts.ts';
import { decimal, isDigest, type Call } from '../../../chain/cli/flags.ts';
import { completedId, isIdPrefix, linesOf, summaryJson } from '../../../chain/cli/job-view.ts';
import { type Shown } from '../../../chain/cli/outcomes.ts';
import { readerOf, type Reader } from '../../../chain/cli/reader.ts';
import { shownJob } from '../../../chain/cli/reading.ts';
import { readState, type State } from '../../../chain/cli/state.ts';
import { offerOf, overviewOfState, productsOnOffer } from './from-state.ts';
import { ownJobsOf, recordJson, recordRow, type OwnJob } from './own-jobs.ts';

/** The chain's proved state, and the user's own records of jobs in `own`. */
interface JobSources {
  readonly reader: Reader;
  readonly state: State;
  readonly overview: Overview;
  readonly own: readonly OwnJob[];
  /** The jobs in `own` that the state lacks, newest first. */
  readonly unproved: readonly OwnJob[];
}

/** The most rows for ended jobs, counted separately for proved and unproved jobs. JSON output has all jobs. */
const endedRowsMax = 20;

const nameOf = ({ own }: JobSources, id: string): string | null => own.find(({ job }) => job === id)?.name ?? null;

function productJson(overview: Overview, { id, price, ...listing }: Product): ValueMap {
  const standing = ownerStandingOf(overview, listing.owner);
  return {
    product: id,
    ...listing,
    price: decimal(price),
    ...(standing && { ...standing, stake: `${standing.stake}` }),
  };
}

/** The proved jobs in their order, without the pieces of the user's own sharded jobs. */
function wholeJobsOf({ overview, own }: JobSources): Overview['jobs'] {
  const pieces = new Set(own.flatMap(({ sharding }) => sharding?.pieces.map(({ job }) => job) ?? []));
  return overview.jobs.filter(({ job }) => !pieces.has(job)).toSorted(compareJobs);
}

function jobLines(sources: JobSources, endedMax: number): string[] {
  const { overview, unproved } = sources;
  const proved = wholeJobsOf(sources);
  const open = proved.filter(isOpenJob).length;
  const label = (id: string): string => `${shortId(id)} ${nameOf(sources, id) ?? ''}`.trimEnd();
  const listed = proved.slice(0, open + endedMax);
  const table = jobsTable(listed, { ...namingOf(overview), job: label });
  const running = unproved.filter(({ sharding, endedAt }) => sharding?.pieces[0] !== undefined && endedAt === null);
  const endedRecords = unproved.filter((record) => !running.includes(record)).slice(0, endedMax);
  const rowOf = (record: OwnJob): string[] => recordRow(record, label(record.job));
  const rows = [...running.map(rowOf), ...table.rows, ...endedRecords.map(rowOf)];
  const omitted = proved.length + unproved.length - rows.length;
  if (rows.length === 0) return ['The chain has no job.'];
  return [...linesOf({ ...table, rows }), ...(omitted === 0 ? [] : [`--all adds ${counted(omitted, 'older job')}.`])];
}

function shownList(sources: JobSources, endedMax: number): Shown {
  const { reader, state, overview, unproved } = sources;
  const proved = wholeJobsOf(sources).map((job) => ({
    ...summaryJson(job),
    name: nameOf(sources, job.job),
    isProved: true,
  }));
  const json = {
    jobs: [...proved, ...unproved.map(recordJson)],
    products: productsOnOffer(state).map((product) => productJson(overview, product)),
  };
  const offers = linesOf(productsTable(overview, overview.products));
  return reader.shown(json, [...jobLines(sources, endedMax), ...(offers.length === 0 ? [] : ['', ...offers])]);
}

function shownProduct({ reader, overview }: JobSources, entry: Product): Shown {
  const { product, name, owner, purpose, price, details } = offerOf(entry);
  const standing = ownerStandingOf(overview, owner);
  const rows = [
    ['product', product],
    ['name', name],
    ['owner', owner],
    ...Object.entries(standing ?? {}).map(([title, value]) => [title, String(value)]),
    ['status', `${entry.isOffered ? 'offered' : 'withdrawn'}; ${counted(entry.leases.length, 'open lease')}`],
    ['purpose', purpose],
    ['price of a round', String(price)],
    ['consents', entry.manifests],
    ['as its owner says', details],
  ];
  return reader.shown(productJson(overview, entry), alignRows(rows));
}

function shownRecord(record: OwnJob): Shown {
  const rows = recordRow(record, record.job).map((text, column) => [jobColumns[column]!, printable(text)]);
  return { json: recordJson(record), lines: alignRows(rows.filter(([, text]) => text !== '')) };
}

/** Shows the requester's record of a sharded job, and the pieces of that job that the state proves. */
function shownSharded({ reader, overview }: JobSources, record: OwnJob): Shown {
  const places = new Map(
    record.sharding!.pieces.map(({ job, round, shard }) => [job, `round ${round + 1}, shard ${shard + 1}`]),
  );
  const pieces = [...places.keys()].flatMap((id) => overview.jobs.find(({ job }) => job === id) ?? []);
  const { json, lines } = shownRecord(record);
  if (pieces.length === 0) return { json: { ...json, pieces: [] }, lines };

  const table = jobsTable(pieces, { ...namingOf(overview), job: (id) => `${shortId(id)} ${places.get(id)}` });
  return reader.shown({ ...json, pieces: pieces.map(summaryJson) }, [...lines, '', ...linesOf(table)]);
}

/**
 * Resolves a name or id prefix to an id. A name of the user's own jobs takes precedence, then an id, and last the name
 * of a product, because any stranger can choose that.
 */
function resolveId({ state, overview, own }: JobSources, text: string): string {
  const products = state.under(productKey(''));
  const ownNamed = own.filter(({ name }) => name === text).map(({ job }) => job);
  const offered = products.filter(([, { name }]) => name === text && !isIdPrefix(name)).map(([id]) => id);
  const namedIds = ownNamed.length > 0 ? ownNamed : offered;
  if (namedIds.length > 1) throw new CommandRefused(`${namedIds.map(shortId).join(', ')} have that name: give an id`);
  if (namedIds.length === 1) return namedIds[0]!;
  if (!isIdPrefix(text)) {
    const words = `no job of yours and no product is called "${printable(text.slice(0, 80))}"`;
    throw new CommandRefused(`${words}: give a name from the list, or at least 6 digits of an id`);
  }
  const prefix = text.toLowerCase();
  const ids = [...[...overview.jobs, ...own].map(({ job }) => job), ...products.map(([id]) => id)];
  return isDigest(prefix) ? prefix : completedId(prefix, ids);
}

async function shownOne(call: Call, sources: JobSources, id: string): Promise<Shown> {
  const product = sources.state.entry(productKey(id));
  if (product !== null) return shownProduct(sources, product);
  const record = sources.unproved.find(({ job }) => job === id);
  if (record?.sharding !== undefined) return shownSharded(sources, record);
  if (record !== undefined) return shownRecord(record);
  const { json, lines } = await shownJob(call, sources.reader, id);
  return { json: { ...json, name: nameOf(sources, id), isProved: true }, lines };
}

export async function jobs(call: Call<{ readonly all?: boolean }>, written: string | undefined): Promise<Shown> {
  const { all = false } = call.flags;
  if (all && written !== undefined) throw new CommandRefused('--all lists all jobs: leave out either it or the job');
  const reader = await readerOf(call);
  const own = await ownJobsOf(call);
  const state = await readState(reader);
  const overview = overviewOfState(state, call.views, localNamesOf(call));
  const proved = new Set(overview.jobs.map(({ job }) => job));
  const sources = { reader, state, overview, own, unproved: own.filter(({ job }) => !proved.has(job)).toReversed() };
  if (written === undefined) return shownList(sources, all ? Infinity : endedRowsMax);
  return shownOne(call, sources, resolveId(sources, written));
}
