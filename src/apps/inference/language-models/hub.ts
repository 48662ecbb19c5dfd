/**
 * A model's files from a Hugging Face hub, through a cache.
 *
 * The hub answers `HEAD /OWNER/NAME/resolve/REVISION/FILE` with the commit and the file's digest (huggingface_hub,
 * file_download.py). All files come from one commit. A file gets its name in the cache only after its digest was
 * checked.
 */
import { createHash } from 'node:crypto';
import { createReadStream, statSync } from 'node:fs';
import { basename } from 'node:path';
import { LanguageModelRefused, refuse } from '../../../ml/language/refused.ts';
import { downloadChecked } from '../../../platform/download/checked-download.ts';
import { AttemptFailed, DownloadRefused, reasonOf, withRetries } from '../../../platform/download/download.ts';
import { isTransient } from '../../../platform/download/retry-after.ts';
import { fetchOutside } from '../../../platform/outgoing-http.ts';
import { usualPatience, type FetchOptions } from '../../learning/data/fetch-data.ts';
import { HubCache, isCommit } from './hub-cache.ts';
import { endpointOf, givenAuthorization, offlineVariable, storedAuthorization, timeoutMsIn } from './hub-settings.ts';
import type { ModelFiles } from './model-files.ts';

export interface HubOptions extends Pick<FetchOptions, 'patience'> {
  /** For the variables of Hugging Face and the user's cache folder. */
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
  const [, repository, revision = 'main'] =
    /^(\w[\w.-]{0,95}\/\w[\w.-]{0,95})(?:@(\w[\w./-]{0,63}))?$/u.exec(text) ?? [];
  return repository === undefined || repository.includes('--') ? undefined : { repository, revision };
}

interface Hub extends Required<HubOptions> {
  /** The address of the repository. */
  readonly url: string;
  readonly cache: HubCache;
  /** Becomes that of the stored login when the hub asks for one. */
  authorization: string | undefined;
  /** Whether the cache has stood in for the hub. From then on, only files that the model needs are waited for. */
  hasFailed: boolean;
}

/** The hub did not answer or gave no access, so the cache may stand in for it. */
class HubUnavailable extends LanguageModelRefused {}

const redirectsMax = 5;
const progressEveryMs = 1_000;
/** A machine without a network gets its message after fewer attempts than a busy hub is given. */
const unansweredMax = 3;

/** Throws `LanguageModelRefused` or `DownloadInterrupted`, and so does the result. */
export async function hubFiles({ repository, revision }: HubName, options: HubOptions): Promise<ModelFiles> {
  const { environment, signal = new AbortController().signal, patience = usualPatience, tell = () => {} } = options;
  const cache = new HubCache(repository, environment);
  const offline = offlineVariable(environment);
  if (offline !== undefined) return cachedFiles(cache, revision, offline);
  const hub: Hub = {
    environment,
    signal,
    patience,
    tell,
    cache,
    hasFailed: false,
    url: `${endpointOf(environment)}/${repository}`,
    authorization: givenAuthorization(environment),
  };
  const commit = isCommit(revision) ? revision : await commitOf(hub, revision);
  return async (name, bytesMax) => {
    const cached = cache.find(commit, name);
    if (cached !== undefined || cache.isAbsent(commit, name)) return cached;
    const digest = await digestOnHub(hub, commit, name);
    if (digest === undefined) return undefined;
    return cache.adoptBlob(commit, name, digest) ?? fetchFile(hub, { commit, name, bytesMax, digest });
  };
}

function cachedFiles(cache: HubCache, revision: string, variable: string): ModelFiles {
  const missing = `is not in the cache, and ${variable} forbids downloads`;
  const commit = isCommit(revision) ? revision : (cache.commitOf(revision) ?? refuse(`it is no folder and ${missing}`));
  return async (name) => {
    const cached = cache.find(commit, name);
    if (cached !== undefined || cache.isAbsent(commit, name) || cache.seemsAbsent(commit, name)) return cached;
    return refuse(`${name} ${missing}`);
  };
}

const urlOf = (hub: Hub, revision: string, name: string): string =>
  `${hub.url}/resolve/${encodeURIComponent(revision)}/${name}`;

/** Asks the hub what a branch or tag names now, and remembers it for times without a hub. */
async function commitOf(hub: Hub, revision: string): Promise<string> {
  const known = hub.cache.commitOf(revision);
  try {
    const headers =
      (await describe(hub, urlOf(hub, revision, 'config.json'), known === undefined)) ??
      refuse(`it is no folder, and ${hub.url} has no config.json at the revision ${revision}`);
    const commit = headers.get('x-repo-commit') ?? '';
    if (!isCommit(commit)) {
      throw new HubUnavailable(`${hub.url} names no commit in its answer: is HF_ENDPOINT a model hub?`);
    }
    if (commit !== known) hub.cache.noteCommit(revision, commit);
    return commit;
  } catch (error) {
    if (!(error instanceof HubUnavailable) || known === undefined) throw error;
    hub.hasFailed = true;
    hub.tell(`${error.message}; using the cached copy`);
    return known;
  }
}

/** Asks the hub for the digest of a file. Returns undefined if the repository has no such file. */
async function digestOnHub(hub: Hub, commit: string, name: string): Promise<string | undefined> {
  const isNeeded = !hub.cache.seemsAbsent(commit, name);
  try {
    const headers = await describe(hub, urlOf(hub, commit, name), isNeeded || !hub.hasFailed);
    if (headers !== undefined) return digestIn(headers) ?? refuse(`the hub names no digest for ${name}`);
    hub.cache.noteAbsent(commit, name);
  } catch (error) {
    if (!(error instanceof HubUnavailable) || isNeeded) throw error;
    hub.hasFailed = true;
    hub.tell(`${name} is not in the cached copy, and the hub does not say whether it exists; going on without it`);
  }
  return undefined;
}

/** The headers that describe a file; undefined if there is none. A redirect to the store of large files has them. */
async function describe(hub: Hub, url: string, retries: boolean): Promise<Headers | undefined> {
  for (let redirects = 0, at = new URL(url); redirects <= redirectsMax; redirects += 1) {
    const { status, headers } = await head(hub, at, retries);
    if (status === 200) return headers;
    const next = status >= 300 && status < 400 ? URL.parse(headers.get('location') ?? '', at.href) : null;
    if (next === null) {
      const code = headers.get('x-error-code');
      const asksForLogin = isOfHub(hub, at) && deniesAccess(status, code);
      return asksForLogin && logIn(hub) ? describe(hub, url, retries) : refuseStatus(hub, status, code);
    }
    const isLast = next.origin !== at.origin || (headers.has('x-linked-etag') && headers.has('x-repo-commit'));
    if (isLast && digestIn(headers) !== undefined) return headers;
    if (next.protocol !== at.protocol && next.protocol !== 'https:') {
      refuse(`${hub.url} redirects to ${next.origin}, without TLS: set HF_ENDPOINT to that hub if you trust it`);
    }
    at = next;
  }
  return refuse(`${url} redirects more than ${redirectsMax} times`);
}

const isOfHub = (hub: Hub, url: URL): boolean => url.origin === new URL(hub.url).origin;

/** The stored token waits until it is needed, so that a mirror of public models never sees it. */
function logIn(hub: Hub): boolean {
  if (hub.authorization !== undefined) return false;
  hub.authorization = storedAuthorization(hub.environment);
  return hub.authorization !== undefined;
}

async function head(hub: Hub, url: URL, retries: boolean): Promise<Response> {
  const { authorization, signal, patience } = hub;
  const headers: Record<string, string> = { 'accept-encoding': 'identity' };
  if (authorization !== undefined && isOfHub(hub, url)) headers['authorization'] = authorization;
  const timeoutMs = timeoutMsIn(hub.environment, 'HF_HUB_ETAG_TIMEOUT') ?? patience.silenceMsMax;
  let unanswered = 0;
  const failed = (error: unknown): never => {
    unanswered += 1;
    const message = `the hub ${url.origin} cannot be reached: ${reasonOf(error)}`;
    throw retries && unanswered < unansweredMax ? new AttemptFailed(message) : new HubUnavailable(message);
  };
  const attempt = async (): Promise<Response> => {
    const ended = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
    const answer = await fetchOutside(url, { method: 'HEAD', headers, redirect: 'manual', signal: ended }).catch(
      failed,
    );
    if (!retries || !isTransient(answer.status)) return answer;
    throw new AttemptFailed(`the hub answers with the status ${answer.status}`, answer.headers);
  };
  const onRetry = retryNotice(hub, basename(url.pathname));
  return withRetries({ url: hub.url, ...patience, signal, onRetry }, attempt).catch((error: unknown) => {
    throw error instanceof DownloadRefused ? new HubUnavailable(error.message) : error;
  });
}

const retryNotice =
  (hub: Hub, name: string) =>
  (reason: string): void =>
    hub.tell(`${name}: ${reason}; trying again`);

const deniesAccess = (status: number, code: string | null): boolean =>
  code === 'RepoNotFound' || status === 401 || status === 403;

/** Returns only for a file that the repository does not have. */
function refuseStatus({ url, authorization }: Hub, status: number, code: string | null): undefined {
  const token =
    authorization === undefined
      ? 'set HF_TOKEN to a token that may read it'
      : 'check that HF_TOKEN, or else the stored login, may read it';
  if (code === 'GatedRepo') throw new HubUnavailable(`it is gated: accept its terms at ${url}, and ${token}`);
  if (code === 'RevisionNotFound') refuse(`${url} has no such revision`);
  if (deniesAccess(status, code)) {
    const problem = `it is no folder, and ${url} does not exist or is private (status ${status})`;
    throw new HubUnavailable(`${problem}: check the name, or ${token}`);
  }
  if (status !== 404) throw new HubUnavailable(`${url} answers with the status ${status}`);
}

/** SHA-256 for a large file, and Git's SHA-1 of a blob for a small one. */
function digestIn(headers: Headers): string | undefined {
  const tag = headers.get('x-linked-etag') ?? headers.get('etag') ?? '';
  return /^(?:W\/)?"?([0-9a-f]{40}|[0-9a-f]{64})"?$/u.exec(tag)?.[1];
}

interface HubFile {
  readonly commit: string;
  readonly name: string;
  readonly bytesMax: number;
  readonly digest: string;
}

/** Returns the file's path in the cache. */
async function fetchFile(hub: Hub, { commit, name, bytesMax, digest }: HubFile): Promise<string> {
  const { authorization, signal, patience, tell } = hub;
  const path = hub.cache.pathFor(commit, name);
  const damageOf = async (part: string): Promise<string | undefined> => {
    const found = await digestOf(part, digest.length === 40);
    if (found === digest) return undefined;
    return `${name} arrived damaged and was deleted: its digest is ${found}, and the hub names ${digest}`;
  };
  await downloadChecked({
    url: urlOf(hub, commit, name),
    isImmutable: true,
    authorization,
    path,
    bytesMax,
    damageOf,
    signal,
    ...patience,
    silenceMsMax: timeoutMsIn(hub.environment, 'HF_HUB_DOWNLOAD_TIMEOUT') ?? patience.silenceMsMax,
    onProgress: progressOf(name, tell),
    onRetry: retryNotice(hub, name),
  }).catch((error: unknown) => {
    throw error instanceof DownloadRefused ? new LanguageModelRefused(error.message) : error;
  });
  return path;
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
