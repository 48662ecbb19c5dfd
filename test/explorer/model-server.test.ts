/** The pages of a model over HTTP: what they say, and whom they answer. */
import { request } from 'node:http';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { loadModel, type LoadedModel } from '../../src/analysis/check/load-model.ts';
import { PortRefused } from '../../src/explorer/loopback.ts';
import { serveModel, type ModelServer } from '../../src/explorer/model-server.ts';

const of = { file: 'examples/two-phase-commit.ts', sets: [] };
let loaded: LoadedModel;
let server: ModelServer;
let port: number;

beforeAll(async () => {
  loaded = (await loadModel(of.file, [])) as LoadedModel;
  server = await serveModel(loaded, of, 0);
  port = Number(new URL(server.address).port);
});

afterAll(() => server.close());

interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly text: string;
}

function ask(path: string, { method = 'GET', host = `127.0.0.1:${port}` } = {}): Promise<Answer> {
  return new Promise((done, failed) => {
    const asking = request({ host: '127.0.0.1', port, path, method, headers: { host } }, (response) => {
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (part: string) => void (text += part));
      response.on('end', () => done({ status: response.statusCode!, headers: response.headers, text }));
    });
    asking.on('error', failed);
    asking.end();
  });
}

describe('the pages of a model', () => {
  it('show a state, what may happen there, and each promise', async () => {
    const { status, text } = await ask('/0/1');
    expect(status).toBe(200);
    expect(text).toContain('manager 0: prepare');
    expect(text).toContain('href="/0/1/0"');
    expect(text).toContain('no manager commits what another aborts');
    expect(text).toContain('npx orrery run examples/two-phase-commit.ts --path 0/1');
    expect((await ask('/')).text).toContain('href="/0/0"');
  });

  it('escape what a model says', async () => {
    const parts = { '<img src=x>': '</style><script>alert(1)</script>' };
    const hostile: LoadedModel = { ...loaded, model: { ...loaded.model, describe: () => parts } };
    const other = await serveModel(hostile, of, 0);
    const text = await (await fetch(`${other.address}0`)).text();
    await other.close();
    expect(text).not.toMatch(/<script|<img/u);
    expect(text).toContain('&lt;script>');
  });

  it('show several first states for choice', async () => {
    const several: LoadedModel = {
      ...loaded,
      model: { ...loaded.model, init: () => [...loaded.model.init(), ...loaded.model.init()] },
    };
    const other = await serveModel(several, of, 0);
    const text = await (await fetch(other.address)).text();
    await other.close();
    expect(text).toContain('href="/0"');
    expect(text).toContain('href="/1"');
  });

  it.each([
    ['/0/99', 'there is no action 99'],
    ['/7', 'there is no initial state 7'],
    ['/favicon.ico', 'such as /0/3/1'],
  ])('say why there is nothing at %s', async (path, words) => {
    const { status, text } = await ask(path);
    expect(status).toBe(404);
    expect(text).toContain(words);
  });

  it('answer nobody who asks by another name', async () => {
    for (const host of [
      'example.org',
      `example.org:${port}`,
      '127.0.0.1.example.org',
      `localhost.example.org:${port}`,
    ]) {
      expect((await ask('/0', { host })).status).toBe(421);
    }
    // A forwarded port has another number here than there, and port 80 is not written out.
    for (const host of [
      `localhost:${port}`,
      'localhost',
      'LOCALHOST:1',
      '127.0.0.1',
      `127.0.0.1:${port + 1}`,
      '[::1]:80',
    ]) {
      expect({ host, status: (await ask('/0', { host })).status }).toEqual({ host, status: 200 });
    }
  });

  it('take no other method, and forbid everything that they do not need', async () => {
    expect((await ask('/0', { method: 'POST' })).status).toBe(405);
    const { headers } = await ask('/0');
    expect(headers['content-security-policy']).toMatch(
      /^default-src 'none'; style-src 'sha256-[^']+'; img-src data:;/u,
    );
    expect(headers['content-security-policy']).not.toContain('unsafe');
    expect(headers).toMatchObject({
      'x-content-type-options': 'nosniff',
      'cross-origin-resource-policy': 'same-origin',
      'referrer-policy': 'no-referrer',
    });
  });

  it('refuse a port that somebody has', async () => {
    await expect(serveModel(loaded, of, port)).rejects.toThrow(PortRefused);
  });
});
