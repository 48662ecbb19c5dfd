/**
 * Real processes: each release's clients against the other's node, and the examples of the manual against a validator.
 */
import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished, vi } from 'vitest';
import { NodeClient } from '../../src/apps/launch/node-client.ts';
import { readControlAddresses } from '../../src/live/service/control/control-addresses.ts';
import { textIn } from '../../tools/contracts/descriptions.ts';
import { launcher } from '../end-to-end/orrery-process.ts';
import { writeLiveNetwork } from '../support/live/live-network-folder.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { patienceMs } from '../support/patience.ts';
import { freePorts, freeRange } from '../support/ports.ts';
import { previousRelease } from '../support/releases/previous-release.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { compile, hasCompilers } from './c/compiler.ts';
import { needsGo, runGo } from './go.ts';
import { needsPython, outputOf, runPython } from './python.ts';

const token = 'the-token-of-this-test';
const patiently = { timeout: patienceMs, interval: 200 };
const launcherOf = (release: string): string => join(release, 'bin', 'orrery.mjs');
const runModule = (text: string): Promise<string> => outputOf(process.execPath, '--input-type=module', '-e', text);

function startNode(program: string, configuration: string): void {
  const child = spawn(process.execPath, [program, 'node', '--config', configuration], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  onTestFinished(() => void child.kill('SIGKILL'));
}

/** A client that waits to be asked for a training. Gives its address. */
async function idleClient(program: string): Promise<string> {
  const control = `127.0.0.1:${(await freePorts(1))[0]}`;
  const settings = { control, tokenFile: 'token', start: 'demand', logLevel: 'error' };
  const { folder } = await writeLiveNetwork(temporaryFolder(), { settings });
  writeFileSync(join(folder, 'token'), token, { mode: 0o600 });
  startNode(program, join(folder, 'client-00.yaml'));
  await vi.waitFor(
    async () => expect((await new NodeClient(`http://${control}`).status()).phase).toBe('resting'),
    patiently,
  );
  return `http://${control}`;
}

it("the clients of the previous release work with today's node", async (context) => {
  const release = previousRelease(context);
  const address = await idleClient(launcher);
  expect(await outputOf(process.execPath, launcherOf(release), 'status', address)).toMatch(
    /^client-00 +client +resting/u,
  );
  // That release had no client library. This is the one that Effect derives from its contract.
  writeFileSync(
    join(release, 'ask.mjs'),
    `
import * as Effect from 'effect/Effect';
import * as FetchHttpClient from 'effect/http/FetchHttpClient';
import * as HttpClient from 'effect/http/HttpClient';
import * as HttpClientRequest from 'effect/http/HttpClientRequest';
import * as HttpApiClient from 'effect/http-api/HttpApiClient';
import { controlApi } from './src/worlds/live/control/control-api.ts';
const clientWith = (token) =>
  HttpApiClient.make(controlApi, { baseUrl: '${address}', transformClient: HttpClient.mapRequest(HttpClientRequest.bearerToken(token)) });
const answers = Effect.gen(function* () {
  const [{ probes, reading, changing }, stranger] = [yield* clientWith('${token}'), yield* clientWith('wrong')];
  return yield* Effect.all({
    health: probes.health(), status: reading.status(), peers: reading.peers(), training: reading.training(), metrics: reading.metrics(),
    description: reading.description(), refused: Effect.flip(stranger.changing.startTraining()),
    started: changing.startTraining(), stopped: changing.stopTraining(),
  });
});
console.log(JSON.stringify(await Effect.runPromise(Effect.provide(answers, FetchHttpClient.layer))));
`,
  );
  expect(JSON.parse(await outputOf(process.execPath, join(release, 'ask.mjs')))).toMatchObject({
    health: { checks: expect.any(Array) },
    status: { node: 'client-00' },
    peers: { peers: expect.any(Array) },
    training: { phase: 'unknown' },
    metrics: expect.stringContaining('orrery_node_info'),
    description: { openapi: '3.1.0' },
    refused: { _tag: 'Unauthorized' },
    started: { accuracy: null },
    stopped: { accuracy: null },
  });
});

it.for(['the previous release', 'today'])("today's clients work with a node of %s", async (age, context) => {
  needsPython(context);
  const address = await idleClient(age === 'today' ? launcher : launcherOf(previousRelease(context)));
  const status = await orreryHere(['status', address], { folder: temporaryFolder() });
  expect(status).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^client-00 +client +resting/u) });

  const node = new NodeClient(address, { token, timeoutMs: patiently.timeout });
  const [{ run }, { peers }, training] = [await node.status(), await node.peers(), await node.training()];
  expect([peers.length > 0, training]).toEqual([true, { phase: 'unknown', round: null, accuracy: null }]);
  expect(await node.metrics()).toContain('orrery_node_info');
  expect(await node.description()).toMatchObject({ openapi: '3.1.0' });
  await expect(new NodeClient(address).startTraining()).rejects.toMatchObject({ name: 'Unauthorized' });
  // That release had no operations, and refused every body.
  const lacking = { name: 'Refused', status: age === 'today' ? 404 : 413, mayHaveBeenDone: false };
  await expect(node.call('chain.status', {})).rejects.toMatchObject(lacking);

  expect(
    JSON.parse(
      await runPython(`
import json
from orrery_client import NodeClient, Refused
def refusal(call):
    try:
        call()
    except Refused as error:
        return type(error).__name__
node = NodeClient("${address}", "${token}")
print(json.dumps([
    node.status()["run"], len(node.peers()["peers"]), node.training(), "orrery_node_info" in node.metrics(), node.description()["openapi"],
    node.health()["checks"][0]["passes"], refusal(NodeClient("${address}").start_training),
    node.start_training()["accuracy"],
]))
`),
    ),
  ).toEqual([run, peers.length, training, true, '3.1.0', true, 'Unauthorized', null]);
  await vi.waitFor(async () => expect((await node.status()).phase).toBe('living'), patiently);
  expect(await node.startTraining()).toMatchObject({ accuracy: null });
  expect(await node.stopTraining()).toMatchObject({ accuracy: null });
});

it.for(['the previous release', 'today'])('the Go client works with a node of %s', async (age, context) => {
  needsGo(context);
  const address = await idleClient(age === 'today' ? launcher : launcherOf(previousRelease(context)));
  const node = new NodeClient(address);
  const [{ run }, { peers }] = [await node.status(), await node.peers()];
  const printed = await runGo(`package main
import ("bytes"; "context"; "fmt"; orrery "orrery/client")
func must[T any](value T, err error) T { if err != nil { panic(err) }; return value }
func main() {
  ctx, node := context.Background(), must(orrery.Connect("${address}", "${token}"))
  _, refused := must(orrery.Connect("${address}", "")).StartTrainingWithResponse(ctx)
  fmt.Println(
    must(node.StatusWithResponse(ctx)).JSON200.Run,
    len(must(node.PeersWithResponse(ctx)).JSON200.Peers),
    must(node.TrainingWithResponse(ctx)).JSON200.Phase,
    must(node.HealthWithResponse(ctx)).JSON200.Checks[0].Passes,
    bytes.Contains(must(node.MetricsWithResponse(ctx)).Body, []byte("orrery_node_info")),
    refused.(*orrery.Refused).Status,
    must(node.StartTrainingWithResponse(ctx)).JSON202.Accuracy,
  )
}`);
  expect(printed).toBe(`${run} ${peers.length} unknown true true 401 <nil>\n`);
  await vi.waitFor(async () => expect((await node.status()).phase).toBe('living'), patiently);
});

/** A chain of one validator. Gives its address. */
async function lonelyValidator(): Promise<string> {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'package.json'), '{}');
  const deploy = `deploy chain/chain.yaml --target systemd --out chain --port ${await freeRange(4)}`;
  for (const words of ['chain init --validators 1', deploy]) {
    expect(await orreryHere(words.split(' '), { folder })).toMatchObject({ exitCode: 0 });
  }
  const read = readControlAddresses(join(folder, 'chain'));
  if (read.kind === 'refused') throw new Error(read.words);
  const { address, configuration } = read.nodes.find(({ node }) => node === 'validator-00')!;
  writeFileSync(
    configuration!,
    `${readFileSync(configuration!, 'utf8').replace(/^logLevel:.*$/mu, '')}\nlogLevel: error\n`,
  );
  startNode(launcher, configuration!);
  await vi.waitFor(() => new NodeClient(address).call('chain.block', { height: 1 }), patiently);
  return address;
}

function exampleIn(language: string, address: string): string {
  const path = ['go', 'c'].includes(language) ? `sdk/${language}/README.md` : 'docs/operate/node-api.md';
  const page = textIn(path).replaceAll('http://127.0.0.1:4002', address);
  return page.split(`\`\`\`${language}\n`)[1]!.split('```')[0]!;
}

const promisedBy = (example: string): string =>
  Array.from(example.matchAll(/ (?:\/\/|#) (.*\n)/gu), ([, line]) => line).join('');

it('the Go example of the manual prints what its comments say', async (context) => {
  needsGo(context);
  const example = exampleIn('go', await lonelyValidator());
  expect(await runGo(example)).toBe(promisedBy(example));
});

it('the examples of the manual print what their comments say, and both clients read a validator alike', async (context) => {
  needsPython(context);
  const address = await lonelyValidator();
  const node = new NodeClient(address);
  const first = await node.call('chain.block', { height: 1 });

  const entry = pathToFileURL(join(repositoryRoot, 'src', 'apps', 'launch', 'node-client.ts')).href;
  expect(await runModule(exampleIn('ts', address).replace('orrery/client', entry))).toBe(
    promisedBy(exampleIn('ts', address)),
  );
  expect(await runPython(exampleIn('python', address))).toBe(promisedBy(exampleIn('python', address)));
  const [, body, url] = /^curl --json '(.*)' (\S+)/u.exec(exampleIn('sh', address))!;
  const answer = await fetch(url!, { method: 'POST', body: body!, headers: { 'content-type': 'application/json' } });
  expect(await answer.json()).toMatchObject({ result: { block: { header: first.block.header } } });

  // The newest final block has a certificate of its own, which the first may lack. It is served once it is on disk.
  const { height } = await node.call('chain.status', {});
  const { certificate } = await vi.waitFor(() => node.call('chain.block', { height }), patiently);
  const signatures = `print(NodeClient("${address}").chain_block(height=${height})["certificate"]["signatures"][0].hex())`;
  expect(await runPython(`from orrery_client import NodeClient\n${signatures}`)).toBe(
    `${Buffer.from(certificate!.signatures[0]!).toString('hex')}\n`,
  );
});

it.skipIf(!hasCompilers)('the C example of the manual prints what its comments say (needs a C compiler)', async () => {
  const [example, folder] = [exampleIn('c', await lonelyValidator()), temporaryFolder()];
  writeFileSync(join(folder, 'main.c'), example);
  expect(await outputOf(compile(repositoryRoot, join(folder, 'main.c'), folder))).toBe(promisedBy(example));
});
