import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { DownloadInterrupted } from '../../../src/scenario/data/fetch/download.ts';
import { openModel } from '../../../src/scenario/language-models/open-model.ts';
import type { OpenOptions } from '../../../src/scenario/language-models/open-model.ts';
import { patiently } from '../../support/patience.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { beginning, file, serve, status } from '../data/fetch/file-server.ts';
import type { Answer } from '../data/fetch/file-server.ts';
import { tinyFolder } from './model-folders.ts';

const commit = 'c'.repeat(40);
const weights = readFileSync(join(tinyFolder, 'model.safetensors'));
const storedTag = '"a tag of the store"';
const expected = Buffer.concat((await (await openModel('tiny', { environment: {} })).weights('int8'))(1)).toString('base64');

/** As the real hub does, it redirects small files within itself, and large ones to a store on another origin. */
function hubAnswer(storeUrl: string): Answer {
  return (request, response) => {
    const [url, name] = [request.url!, basename(request.url!)];
    if (!existsSync(join(tinyFolder, name))) return status(404, { 'x-error-code': 'EntryNotFound' })(request, response);
    const bytes = readFileSync(join(tinyFolder, name));
    response.setHeader('x-repo-commit', commit);
    if (name === 'model.safetensors') {
      const digest = createHash('sha256').update(bytes).digest('hex');
      return status(302, { location: storeUrl, 'x-linked-etag': `"${digest}"` })(request, response);
    }
    if (!url.startsWith('/api/')) return status(307, { location: `/api/resolve-cache/${name}` })(request, response);
    file(bytes, `"${createHash('sha1').update(`blob ${bytes.length}\0`).update(bytes).digest('hex')}"`)(request, response);
  };
}

async function mockHub(...storeAnswers: readonly Answer[]) {
  const seen = { paths: [] as string[], tokens: new Set<string | undefined>(), storeTokens: new Set<string | undefined>() };
  const store = await serve(...storeAnswers.map((answer): Answer => (request, response) => {
    seen.storeTokens.add(request.headers.authorization);
    answer(request, response);
  }));
  const behaviour = { answer: hubAnswer(store.url) };
  const { url } = await serve((request, response) => {
    seen.paths.push(`${request.method} ${request.url}`);
    seen.tokens.add(request.headers.authorization);
    behaviour.answer(request, response);
  });
  const [cache, told] = [temporaryFolder(), [] as string[]];
  const options = (environment = {}): OpenOptions => ({
    environment: { HF_ENDPOINT: url, XDG_CACHE_HOME: cache, ...environment },
    patience: { attemptsMax: 2, retryMs: 1, silenceMsMax: 60_000 },
    tell: (line) => told.push(line),
  });
  const folder = join(cache, 'orrery/models/some--model', commit);
  const weightFiles = (): string[] => readdirSync(folder).filter((name) => name.startsWith('model.safetensors'));
  return { seen, store, behaviour, told, options, folder, weightFiles };
}

async function firstBlock(options: OpenOptions, name = 'some/model'): Promise<string> {
  return Buffer.concat((await (await openModel(name, options)).weights('int8'))(1)).toString('base64');
}

it('fetches all files from one commit, the weights only when they are wanted, and gives the token to the hub alone', async () => {
  const { seen, store, options, weightFiles } = await mockHub(file(weights, storedTag));
  const secret = options({ HF_TOKEN: 'hf_secret\n' });
  await openModel('some/model@refs/pr/1', secret);
  expect(store.asked).toEqual([]);
  expect(await firstBlock(secret, `some/model@${commit}`)).toBe(expected);
  const unpinned = seen.paths.filter((path) => path.includes('/resolve/') && !path.includes(commit));
  expect(unpinned).toEqual(['HEAD /some/model/resolve/refs%2Fpr%2F1/config.json']);
  expect([[...seen.tokens], [...seen.storeTokens], weightFiles()]).toEqual([['Bearer hf_secret'], [undefined], ['model.safetensors']]);
});

it('uses its cache: with the hub, offline, and when the hub fails', async () => {
  const { seen, behaviour, told, options } = await mockHub(file(weights, storedTag));
  const offline = options({ HF_HUB_OFFLINE: '1' });
  await expect(firstBlock(offline)).rejects.toThrow('is not in the cache, and HF_HUB_OFFLINE forbids downloads');
  await openModel('some/model', options());
  await expect(firstBlock(offline)).rejects.toThrow('model.safetensors is not in the cache');
  await firstBlock(options());
  seen.paths.length = 0;
  expect([await firstBlock(offline), seen.paths]).toEqual([expected, []]);
  expect([await firstBlock(options()), seen.paths.filter((path) => !path.startsWith('HEAD'))]).toEqual([expected, []]);
  behaviour.answer = (request) => request.socket.destroy();
  expect(await firstBlock(options())).toBe(expected);
  expect(told.at(-1)).toMatch(/cannot be reached: .*; using the cached copy$/u);
});

it('does not remember that files are missing on a hub that lacks the commit', async () => {
  const { behaviour, options } = await mockHub(file(weights, storedTag));
  const { answer } = behaviour;
  behaviour.answer = status(404);
  await expect(firstBlock(options(), `some/model@${commit}`)).rejects.toThrow('it has no config.json');
  behaviour.answer = answer;
  expect(await firstBlock(options(), `some/model@${commit}`)).toBe(expected);
});

it('deletes a file whose digest is not the one that the hub names', async () => {
  const { options, weightFiles } = await mockHub(file(Uint8Array.from(weights).with(9_000, weights[9_000]! ^ 1), storedTag));
  await expect(firstBlock(options())).rejects.toThrow('model.safetensors arrived damaged and was deleted');
  expect(weightFiles()).toEqual([]);
});

it('keeps an interrupted or cut download apart, and continues it', async () => {
  const cut: Answer = (request) => request.socket.destroy();
  const answers = [beginning(1_000, weights, { etag: storedTag }), cut, cut, file(weights, storedTag)];
  const { store, options, folder, weightFiles } = await mockHub(...answers);
  const interruption = new AbortController();
  const interrupted = firstBlock({ ...options(), signal: interruption.signal });
  const hasBegun = (): boolean => weightFiles().some((name) => readFileSync(join(folder, name)).length === 1_000);
  await vi.waitUntil(() => existsSync(folder) && hasBegun(), patiently);
  interruption.abort();
  await expect(interrupted).rejects.toBeInstanceOf(DownloadInterrupted);
  await expect(firstBlock(options())).rejects.toThrow('model.safetensors could not be fetched in 2 attempts');
  expect(weightFiles()).toEqual(['model.safetensors.part', 'model.safetensors.part.etag']);
  expect(await firstBlock(options())).toBe(expected);
  expect([store.asked.at(-1), weightFiles()]).toEqual(['bytes=1000-', ['model.safetensors']]);
});

it('lets several downloads of one model share a cache', async () => {
  const { options, weightFiles } = await mockHub(file(weights, storedTag));
  expect(await Promise.all([1, 2, 3].map(() => firstBlock(options())))).toEqual([expected, expected, expected]);
  expect(weightFiles()).toEqual(['model.safetensors']);
});

it.each<[string, Answer]>([
  ['it is gated: accept its terms at', status(403, { 'x-error-code': 'GatedRepo' })],
  ['does not exist or is private (status 401)', status(401, { 'x-error-code': 'RepoNotFound' })],
  ['has no such revision', status(404, { 'x-error-code': 'RevisionNotFound' })],
  ['has no config.json at the revision main', status(404)],
  ['answers with the status 503', status(503)],
  ['names no commit', status(200, { 'x-repo-commit': '../../elsewhere' })],
  ['names no digest for config.json', status(200, { 'x-repo-commit': commit })],
  ['redirects more than 5 times', status(307, { location: '/again' })],
  ['at most 50331648 were expected', status(200, { 'x-repo-commit': commit, etag: `"${commit}"`, 'content-length': '60000000' })],
])('refuses: %s', async (words, answer) => {
  const { behaviour, options } = await mockHub(status(500));
  behaviour.answer = answer;
  await expect(openModel('some/model', options())).rejects.toThrow(words);
});

it('does not repeat a malformed token or a password in its message', async () => {
  const { options } = await mockHub(status(500));
  const withPassword = options().environment['HF_ENDPOINT']!.replace('//', '//me:secret@');
  for (const environment of [{ HF_TOKEN: 'secret\nsecret' }, { HF_ENDPOINT: withPassword }]) {
    await expect(openModel('some/model', options(environment))).rejects.toThrow(/^(?!.*secret).*HF_TOKEN/su);
  }
});
