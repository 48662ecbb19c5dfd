/**
 * A model's files from a Hugging Face hub, through a cache: `CACHE/OWNER--NAME/COMMIT/FILE`, with `refs/REVISION` naming the commit.
 *
 * The hub answers `HEAD /OWNER/NAME/resolve/REVISION/FILE` with the commit and the file's digest (huggingface_hub, file_download.py).
 * All files come from one commit. A file gets its name in the cache only after its digest was checked.
 */
import { createHash, randomUUID } from 'node:crypto';
import { createReadStream, existsSync, mkdirSync, readFileSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { LanguageModelRefused, refuse } from '../../ml/language/refused.ts';
import { fetchOutside } from '../../platform/outgoing-http.ts';
import { orRefuseAs } from '../../platform/system-words.ts';
import { fetchedDataFolder } from '../data/data-folders.ts';
import { download, DownloadInterrupted, DownloadRefused, reasonOf } from '../data/fetch/download.ts';
import { usualPatience } from '../data/fetch/fetch-data.ts';
import type { FetchOptions } from '../data/fetch/fetch-data.ts';
import type { ModelFiles } from './model-files.ts';

export interface HubOptions extends Pick<FetchOptions, 'patience'> {
  /** For HF_ENDPOINT, HF_TOKEN, HF_HUB_OFFLINE and the user's cache folder. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly signal?: AbortSignal;
  /** Told lines for people: the progress of downloads, at most one a second, and why one is repeated. */
  readonly tell?: (line: string) => void;
}

export interface HubName {
  readonly repository: string;
  readonly revision: string;
}

/** `owner/name` or `owner/name@revision`; undefined for any other text. */
export function hubNameOf(text: string): HubName | undefined {
  const [, repository, revision = 'main'] = /^(\w[\w.-]{0,95}\/\w[\w.-]{0,95})(?:@(\w[\w./-]{0,63}))?$/u.exec(text) ?? [];
  return repository === undefined || repository.includes('--') ? undefined : { repository, revision };
}

interface Hub extends HubOptions {
  /** Of the repository. */
  readonly url: string;
  readonly authorization: string | undefined;
}

/** The hub did not answer, so the cache may stand in for it. */
class HubUnreachable extends LanguageModelRefused {}

const isCommit = (text: string): boolean => /^[0-9a-f]{40}$/u.test(text);
const redirectsMax = 5;
const progressEveryMs = 1_000;

/** Throws `LanguageModelRefused` or `DownloadInterrupted`, and so does the result. */
export async function hubFiles({ repository, revision }: HubName, options: HubOptions): Promise<ModelFiles> {
  const { environment } = options;
  const data = fetchedDataFolder(environment) ?? refuse('there is no home folder for the cache of models: set XDG_CACHE_HOME');
  const cache = join(dirname(data), 'models', repository.replace('/', '--'));
  const hub = /^(?:1|true|yes|on)$/iu.test(environment['HF_HUB_OFFLINE'] ?? '') ? undefined : hubOf(repository, options);
  const commit = isCommit(revision) ? revision : await commitOf(hub, revision, join(cache, 'refs', encodeURIComponent(revision)));
  return async (name, bytesMax) => {
    const path = join(cache, commit, name);
    if (existsSync(path)) return path;
    if (existsSync(`${path}.absent`)) return undefined;
    if (hub === undefined) refuse(`${name} is not in the cache, and HF_HUB_OFFLINE forbids downloads`);
    const url = `${hub.url}/resolve/${commit}/${name}`;
    const headers = await describe(hub, url);
    if (headers === undefined) {
      // A hub that has not given config.json may not know the commit at all, so its answer is not remembered.
      if (existsSync(join(cache, commit, 'config.json'))) writeWhole(`${path}.absent`, '');
      return undefined;
    }
    await fetchFile(hub, { url, path, bytesMax, digest: digestIn(headers, name) });
    return path;
  };
}

function hubOf(repository: string, options: HubOptions): Hub {
  const endpoint = URL.parse(options.environment['HF_ENDPOINT'] || 'https://huggingface.co');
  if (endpoint?.protocol !== 'http:' && endpoint?.protocol !== 'https:') refuse('HF_ENDPOINT is not an HTTP or HTTPS URL');
  if (endpoint.username + endpoint.password !== '') refuse('HF_ENDPOINT may not hold a user name or a password: set HF_TOKEN');
  const token = options.environment['HF_TOKEN']?.trim() ?? '';
  // `fetch` would quote such a token in its error.
  if (!/^[!-~]*$/u.test(token)) refuse('HF_TOKEN holds a character that no token has');
  const url = `${endpoint.origin}${endpoint.pathname.replace(/\/$/u, '')}/${repository}`;
  return { ...options, url, authorization: token === '' ? undefined : `Bearer ${token}` };
}

/** Asks the hub what a branch or tag names now, and remembers it in the file `ref` for times without a hub. */
async function commitOf(hub: Hub | undefined, revision: string, ref: string): Promise<string> {
  const stored = existsSync(ref) ? orRefuseAs(LanguageModelRefused, 'read', ref, () => readFileSync(ref, 'utf8')) : '';
  const known = isCommit(stored) ? stored : undefined;
  if (hub === undefined) return known ?? refuse('it is no folder and is not in the cache, and HF_HUB_OFFLINE forbids downloads');
  try {
    const headers = await describe(hub, `${hub.url}/resolve/${encodeURIComponent(revision)}/config.json`)
      ?? refuse(`it is no folder, and ${hub.url} has no config.json at the revision ${revision}`);
    const commit = headers.get('x-repo-commit') ?? '';
    if (!isCommit(commit)) refuse(`${hub.url} names no commit in its answer: is HF_ENDPOINT a model hub?`);
    if (commit !== known) writeWhole(ref, commit);
    return commit;
  } catch (error) {
    if (!(error instanceof HubUnreachable) || known === undefined) throw error;
    hub.tell?.(`${error.message}; using the cached copy`);
    return known;
  }
}

/** The headers that describe a file; undefined if there is none. A redirect to another host, where large files lie, has them already. */
async function describe(hub: Hub, url: string): Promise<Headers | undefined> {
  for (let redirects = 0, at = new URL(url); redirects <= redirectsMax; redirects += 1) {
    const { status, headers } = await head(hub, at);
    const next = status >= 300 && status < 400 ? URL.parse(headers.get('location') ?? '', at.href) : null;
    if (status === 200 || (next !== null && next.origin !== at.origin && headers.has('x-linked-etag'))) return headers;
    if (next === null) return refuseStatus(hub, status, headers.get('x-error-code'));
    if (next.origin !== at.origin) refuse(`${hub.url} redirects to ${next.origin}: set HF_ENDPOINT to that hub`);
    at = next;
  }
  return refuse(`${url} redirects more than ${redirectsMax} times`);
}

async function head({ authorization, signal, patience = usualPatience }: Hub, url: URL): Promise<Response> {
  const headers = { 'accept-encoding': 'identity', ...(authorization === undefined ? {} : { authorization }) };
  const signals = [AbortSignal.timeout(patience.silenceMsMax), ...(signal === undefined ? [] : [signal])];
  try {
    return await fetchOutside(url, { method: 'HEAD', headers, redirect: 'manual', signal: AbortSignal.any(signals) });
  } catch (error) {
    if (signal?.aborted === true) throw new DownloadInterrupted('interrupted');
    throw new HubUnreachable(`the hub ${url.origin} cannot be reached: ${reasonOf(error)}`);
  }
}

/** Returns only for a file that the repository does not have. */
function refuseStatus({ url, authorization }: Hub, status: number, code: string | null): undefined {
  const token = authorization === undefined ? 'set HF_TOKEN to a token that may read it' : 'check that HF_TOKEN may read it';
  if (code === 'GatedRepo') refuse(`it is gated: accept its terms at ${url}, and ${token}`);
  if (code === 'RevisionNotFound') refuse(`${url} has no such revision`);
  if (code === 'RepoNotFound' || status === 401 || status === 403) {
    refuse(`it is no folder, and ${url} does not exist or is private (status ${status}): check the name, or ${token}`);
  }
  if (status !== 404) throw new HubUnreachable(`${url} answers with the status ${status}`);
}

/** SHA-256 for a large file, and Git's SHA-1 of a blob for a small one. */
function digestIn(headers: Headers, name: string): string {
  const tag = headers.get('x-linked-etag') ?? headers.get('etag') ?? '';
  return /^(?:W\/)?"([0-9a-f]{40}|[0-9a-f]{64})"$/u.exec(tag)?.[1] ?? refuse(`the hub names no digest for ${name}`);
}

interface HubFile {
  readonly url: string;
  readonly path: string;
  readonly bytesMax: number;
  readonly digest: string;
}

/**
 * Several processes may fetch one file at once, so each writes a part of its own. An unfinished part is left as `FILE.part`, and the
 * next process takes it over by renaming it.
 */
async function fetchFile(hub: Hub, { url, path, bytesMax, digest }: HubFile): Promise<void> {
  const [name, folder] = [basename(path), dirname(path)];
  const [left, part] = [`${path}.part`, `${path}.part-${randomUUID()}`];
  inCache(folder, () => mkdirSync(folder, { recursive: true }));
  movePart(left, part);
  try {
    const { authorization, signal = new AbortController().signal, patience = usualPatience, tell = () => {} } = hub;
    const onRetry = (reason: string): void => tell(`${name}: ${reason}; trying again`);
    await download({ url, authorization, part, bytesMax, ...patience, signal, onProgress: progressOf(name, tell), onRetry });
    const found = await digestOf(part, digest.length === 40);
    inCache(path, () => (found === digest ? renameSync(part, path) : rmSync(part)));
    if (found !== digest) refuse(`${name} arrived damaged and was deleted: its digest is ${found}, and the hub names ${digest}`);
  } catch (error) {
    // Another process finished first, and removed this part.
    if (existsSync(path) && !(error instanceof DownloadInterrupted)) return;
    movePart(part, left);
    throw error instanceof DownloadRefused ? new LanguageModelRefused(error.message) : error;
  }
  for (const other of readdirSync(folder)) if (other.startsWith(`${name}.part`)) rmSync(join(folder, other), { force: true });
}

function movePart(from: string, to: string): void {
  try {
    renameSync(from, to);
    renameSync(`${from}.etag`, `${to}.etag`);
  } catch {
    // There is no part to continue, so the download begins at the first byte.
    rmSync(`${from}.etag`, { force: true });
  }
}

function progressOf(name: string, tell: (line: string) => void): (bytes: number, total: number | undefined) => void {
  const megabytes = (bytes: number): string => (bytes / 1_000_000).toFixed(1);
  let toldAtMs = performance.now();
  return (bytes, total) => {
    if (performance.now() - toldAtMs < progressEveryMs) return;
    toldAtMs = performance.now();
    tell(`${name}: ${megabytes(bytes)}${total === undefined ? '' : ` of ${megabytes(total)}`} MB`);
  };
}

async function digestOf(path: string, isGitBlob: boolean): Promise<string> {
  const hash = isGitBlob ? createHash('sha1').update(`blob ${statSync(path).size}\0`) : createHash('sha256');
  for await (const chunk of createReadStream(path, { highWaterMark: 1024 * 1024 })) hash.update(chunk as Buffer);
  return hash.digest('hex');
}

const inCache = (path: string, write: () => unknown): unknown => orRefuseAs(LanguageModelRefused, 'write', path, write);

function writeWhole(path: string, text: string): void {
  const temporary = `${path}.${randomUUID()}`;
  inCache(path, () => {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(temporary, text);
    renameSync(temporary, path);
  });
}
