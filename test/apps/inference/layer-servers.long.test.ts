/** The tiny model on live nodes behind `orrery serve`. The servers that may be killed are processes of `orrery node`. */
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { journalBytes } from '../../../src/live/node/storage/journals.ts';
import { clientNode, LayerCluster, serverAt } from '../../support/inference/layer-cluster.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const model = 'tiny';

it('servers fetch their layers from a peer, and give the text of one process although one is killed in mid-stream', async () => {
  const folder = temporaryFolder();
  // Long deadlines, so that only the kill replaces a server.
  const inference = { verifyEvery: 'off', deadlineMin: '120s', patience: '300s' };
  const cluster = new LayerCluster(folder, {
    model,
    spans: [
      [0, 3],
      [3, 5],
      [5, 8],
      [3, 5],
    ],
    inference,
    nodesHere: [clientNode, serverAt(0), serverAt(2)],
  });
  onTestFinished(() => cluster.close());
  const api = await cluster.start();
  const inferred = async (...words: string[]): Promise<string> =>
    (JSON.parse((await orreryHere(['infer', model, ...words, '--json'], { folder })).stdout) as { text: string }).text;
  for (const index of [1, 2, 3]) expect(await cluster.inputsOf(serverAt(index), 'WeightsGiven')).toBeGreaterThan(0);

  const chat = await api.chat.completions.create({
    model,
    messages: [{ role: 'user', content: 'Why is Mars red?' }],
    temperature: 0,
  });
  expect(chat.choices).toMatchObject([
    { message: { content: await inferred('Why is Mars red?', '--chat') }, finish_reason: 'stop' },
  ]);

  const middle = [serverAt(1), serverAt(3)];
  const killBusiest = await cluster.aimAtBusiest(middle);
  const asked = { model, prompt: 'An orrery is', temperature: 0.5, seed: 7, max_tokens: 400, stream: true } as const;
  let [text, spare, stepsBefore] = ['', '', 0];
  for await (const { choices } of await api.completions.create(asked)) {
    text += choices[0]!.text;
    if (spare !== '' || text.length < 20) continue;
    const before = await Promise.all(middle.map((server) => cluster.inputsOf(server, 'LayerStep')));
    const other = 1 - middle.indexOf(await killBusiest());
    [spare, stepsBefore] = [middle[other]!, before[other]!];
  }
  expect(text).toBe(await inferred(asked.prompt, '--temperature', '0.5', '--seed', '7', '--max-tokens', '400'));
  expect(await cluster.inputsOf(spare, 'LayerStep')).toBeGreaterThan(stepsBefore);

  // A caller that leaves ends its request on the servers.
  await cluster.until(async () => (await cluster.inputsOf(serverAt(0), 'LayerSessionClosed')) === 2);
  const steps = await cluster.inputsOf(serverAt(0), 'LayerStep');
  (await api.completions.create(asked)).controller.abort();
  await cluster.until(async () => (await cluster.inputsOf(serverAt(0), 'LayerSessionClosed')) === 3);
  expect(await cluster.inputsOf(serverAt(0), 'LayerStep')).toBeLessThan(steps + asked.max_tokens);

  // A journal would hold the prompts.
  for (const node of [clientNode, serverAt(0)]) {
    expect(journalBytes(join(cluster.folderOf(node), 'data'), 0)).toBeLessThan(1_000);
  }
  await cluster.kill(clientNode);
  await expect(api.completions.create(asked)).rejects.toMatchObject({ status: 503, code: 'model_unavailable' });
});
