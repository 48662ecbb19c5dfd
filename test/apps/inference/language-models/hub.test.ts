import { spawn } from 'node:child_process';
import { createHash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import {
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openModel, type OpenOptions } from '../../../../src/apps/inference/language-models/open-model.ts';
import { DownloadInterrupted } from '../../../../src/platform/download/download.ts';
import { beginning, file, serve, status, type Answer } from '../../../platform/download/file-server.ts';
import { patiently } from '../../../support/patience.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { tinyFolder } from './model-folders.ts';

const commit = 'c'.repeat(40);
const weights = readFileSync(join(tinyFolder, 'model.safetensors'));
const storedTag = '"a tag of the store"';
const expected = Buffer.concat((await (await openModel('tiny', { environment: {} })).weights('int8'))(1)).toString(
  'base64',
);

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
    file(bytes, `"${createHash('sha1').update(`blob ${bytes.length}\0`).update(bytes).digest('hex')}"`)(
      request,
      response,
    );
  };
}

async function mockHub(...storeAnswers: readonly Answer[]) {
  const seen = {
    paths: [] as string[],
    tokens: new Set<string | undefined>(),
    storeTokens: new Set<string | undefined>(),
  };
  const store = await serve(
    ...storeAnswers.map((answer): Answer => (request, response) => {
      seen.storeTokens.add(request.headers.authorization);
      answer(request, response);
    }),
  );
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
  return { url, cache, seen, store, behaviour, told, options, folder, weightFiles };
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
  expect([[...seen.tokens], [...seen.storeTokens], weightFiles()]).toEqual([
    ['Bearer hf_secret'],
    [undefined],
    ['model.safetensors'],
  ]);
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
  const { options, weightFiles } = await mockHub(
    file(Uint8Array.from(weights).with(9_000, weights[9_000]! ^ 1), storedTag),
  );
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
  [
    'at most 50331648 were expected',
    status(200, { 'x-repo-commit': commit, etag: `"${commit}"`, 'content-length': '60000000' }),
  ],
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

it.each<[string, Answer]>([
  ['429', status(429, { 'retry-after': '0' })],
  ['500', status(500)],
  ['503', status(503)],
  ['522', status(522)],
  ['a broken connection', (request) => request.socket.destroy()],
])('loads a model although the first request for each file gets %s', async (_name, failure) => {
  const { behaviour, options } = await mockHub(file(weights, storedTag));
  const [{ answer }, asked] = [behaviour, new Set<string>()];
  behaviour.answer = (request, response) => {
    const line = `${request.method} ${request.url}`;
    (asked.has(line) || line.includes('/api/') ? answer : failure)(request, response);
    asked.add(line);
  };
  expect(await firstBlock(options())).toBe(expected);
});

const rest: Answer = (request, response) => {
  const first = Number(/\d+/u.exec(request.headers.range ?? '0'));
  response.writeHead(206, { 'content-range': `bytes ${first}-${weights.length - 1}/${weights.length}` });
  response.end(weights.subarray(first));
};

it('takes over the part of a killed process, also from a store without validators', async () => {
  const { store, options, folder, weightFiles } = await mockHub(beginning(1_000, weights, {}), status(404), rest);
  const program = `const { hubFiles } = await import(process.argv[1]);
    const files = await hubFiles({ repository: 'some/model', revision: 'main' }, { environment: process.env });
    await files('model.safetensors', 1e9);`;
  const hubModule = new URL('../../../../src/apps/inference/language-models/hub.ts', import.meta.url).href;
  const child = spawn(process.execPath, ['-e', program, hubModule], { env: options().environment });
  onTestFinished(() => void child.kill());
  const hasBegun = (): boolean => weightFiles().some((name) => statSync(join(folder, name)).size === 1_000);
  await vi.waitUntil(() => existsSync(folder) && hasBegun(), patiently);
  child.kill('SIGKILL');
  await once(child, 'close');
  await expect(firstBlock(options())).rejects.toThrow('404');
  expect(weightFiles()).toEqual(['model.safetensors.part']);
  expect([await firstBlock(options()), store.asked.at(-1)]).toEqual([expected, 'bytes=1000-']);
});

it.each([
  ['sound', weights.subarray(0, 500), ['bytes=500-']],
  ['damaged', Buffer.alloc(500), ['bytes=500-', 'whole']],
])('gets the right file from the %s part of another machine', async (_name, part, asked) => {
  const { store, options, folder, weightFiles } = await mockHub(rest);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, `model.safetensors.part-${randomUUID()}`), part);
  expect([await firstBlock(options()), store.asked, weightFiles()]).toEqual([expected, asked, ['model.safetensors']]);
});

it('follows a mirror to another hub, without the token', async () => {
  const { url, seen, options } = await mockHub(file(weights, storedTag));
  const mirror = await serve((request, response) => status(308, { location: url + request.url })(request, response));
  expect(await firstBlock(options({ HF_ENDPOINT: mirror.url, HF_TOKEN: 'hf_secret' }))).toBe(expected);
  expect([...seen.tokens]).toEqual([undefined]);
});

it('shows the stored login only to a hub that asks for one', async () => {
  const { seen, behaviour, options } = await mockHub(file(weights, storedTag));
  const [{ answer }, HF_HOME] = [behaviour, temporaryFolder()];
  writeFileSync(join(HF_HOME, 'token'), 'hf_stored\n');
  await openModel('public/model', options({ HF_HOME }));
  expect([...seen.tokens]).toEqual([undefined]);
  behaviour.answer = (request, response) =>
    (request.headers.authorization === 'Bearer hf_stored' ? answer : status(401))(request, response);
  await expect(firstBlock(options({ HF_HOME, HF_HUB_DISABLE_IMPLICIT_TOKEN: '1' }))).rejects.toThrow('status 401');
  expect(await firstBlock(options({ HF_HOME }))).toBe(expected);
  expect([...seen.storeTokens]).toEqual([undefined]);
});

it('shows the stored login to nobody when the host behind a redirect asks for one', async () => {
  const { url, seen, behaviour, options } = await mockHub(file(weights, storedTag));
  behaviour.answer = status(401);
  const HF_HOME = temporaryFolder();
  writeFileSync(join(HF_HOME, 'token'), 'hf_stored');
  const mirror = await serve((request, response) => {
    seen.tokens.add(request.headers.authorization);
    status(308, { location: url + request.url })(request, response);
  });
  await expect(firstBlock(options({ HF_HOME, HF_ENDPOINT: mirror.url }))).rejects.toThrow('status 401');
  expect([...seen.tokens]).toEqual([undefined]);
});

/** Writes the model as `hf download` does. */
function fillSharedCache(cache: string, snapshot = commit): void {
  const folder = join(cache, 'models--some--model');
  for (const inner of ['blobs', 'refs', `snapshots/${snapshot}`]) mkdirSync(join(folder, inner), { recursive: true });
  writeFileSync(join(folder, 'refs/main'), snapshot);
  for (const name of ['config.json', 'tokenizer.json', 'model.safetensors']) {
    const bytes = readFileSync(join(tinyFolder, name));
    const digest = createHash('sha256').update(bytes).digest('hex');
    writeFileSync(join(folder, 'blobs', digest), bytes);
    symlinkSync(`../../blobs/${digest}`, join(folder, 'snapshots', snapshot, name));
  }
}

it.each([
  ['.cache/huggingface/hub', { XDG_CACHE_HOME: '' }],
  ['hf/hub', { HF_HOME: '~/hf' }],
  ['big', { HF_HOME: '~/hf', HF_HUB_CACHE: '${HOME}/big' }],
])('uses the cache of Hugging Face in %s: offline, without access, and with the hub', async (place, variables) => {
  const { cache, store, behaviour, options } = await mockHub(status(404));
  const [{ answer }, environment] = [behaviour, { ...variables, HOME: cache }];
  fillSharedCache(join(cache, place));
  const sharedFiles = (): string[] => globSync('models--*/**', { cwd: join(cache, place) });
  const before = sharedFiles();
  expect(await firstBlock(options({ ...environment, TRANSFORMERS_OFFLINE: '1' }))).toBe(expected);
  for (behaviour.answer of [status(503), status(401), answer]) {
    expect(await firstBlock(options(environment))).toBe(expected);
  }
  expect([store.asked, sharedFiles()]).toEqual([[], before]);
});

it('takes unchanged weights from an earlier commit in that cache', async () => {
  const { cache, store, options } = await mockHub(status(404));
  fillSharedCache(join(cache, 'huggingface/hub'), 'b'.repeat(40));
  expect([await firstBlock(options()), store.asked]).toEqual([expected, []]);
  expect(await firstBlock(options({ HF_HUB_OFFLINE: '1' }), `some/model@${commit}`)).toBe(expected);
});

it('downloads into HF_HOME what the usual folder lacks', async () => {
  const { options } = await mockHub(file(weights, storedTag));
  const HF_HOME = temporaryFolder();
  await openModel('some/model', options());
  expect(await firstBlock(options({ HF_HOME }))).toBe(expected);
  expect(readdirSync(join(HF_HOME, 'orrery/some--model', commit))).toEqual(['model.safetensors']);
});
