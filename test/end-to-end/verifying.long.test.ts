/** From the package: the cases of recovery after faults, and the way from a hunt to the fix of a service that does not recover. */
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { readCases } from '../docs/pages.ts';
import { prepareUsers } from './journeys/user.ts';

const createPlainUser = prepareUsers();

/** No test here reads the story of a failure. */
function createUser() {
  const user = createPlainUser();
  user.variables['ORRERY_STORY_SECONDS'] = '0';
  return user;
}

test('the cases of the guide print what they say', async () => {
  const user = createUser();
  const page = readCases('verifying');
  for (const [, name, text] of page.matchAll(/^```\w+\n(?:\/\/|#) (\S+)\n(.*?)^```/gmsu)) user.write(name!, text!);

  const commands = [...page.matchAll(/^npx orrery (.+?) {2}# (.+)$/gmu)];
  expect(commands).not.toEqual([]);
  for (const [, command, says] of commands) {
    const { stdout, stderr } = await user.start(`${command} --no-report`).ended;
    expect(stdout + stderr).toContain(says);
  }
});

const service = (save: string) => `
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

createServer(async (request, response) => {
  try {
    const item = await text(request);
    const items = existsSync('cart') ? JSON.parse(readFileSync('cart', 'utf8')) : [];
    if (request.method === 'GET') return response.setHeader('content-type', 'application/json').end(JSON.stringify(items));
    const content = JSON.stringify([...items, item]);
    ${save}
    response.writeHead(204).end();
  } catch {
    response.writeHead(500).end();
  }
}).listen(8080);`;

test('a kill inside a write that ruins a service is found, shrunk and fixed', async () => {
  const user = createUser();
  const operations = { add: { request: 'POST /cart', body: '{item}' }, list: 'GET /cart' };
  user.write('cart.mjs', service(`writeFileSync('cart', content);`));
  user.write('cart.yaml', {
    name: 'cart',
    roles: { cart: { program: './cart.mjs', http: { port: 8080, operations } } },
    nodes: { cart: 1 },
    workload: { clients: 2, every: '300ms' },
    chaos: { until: '6s', atOnce: { cart: 1 }, kinds: ['kill'] },
    expect: [{ always: 'set' }, { eventually: 'recovers' }],
  });

  await user.run('hunt cart.yaml --search guided --first --jobs 1 --runs 200', 20);
  await user.run('shrink hunts/cart/found/recovers-1.yaml --out small.yaml');
  expect(parse(user.read('small.yaml')).faults).toHaveLength(1);
  await user.run('run small.yaml --no-report', 20);

  user.write('cart.mjs', service(`writeFileSync('next', content); renameSync('next', 'cart');`));
  expect(await user.run('run small.yaml --no-report')).toContain('verdict=pass');
  expect(await user.run('hunt cart.yaml --seeds 1..10 --jobs 1')).toContain('hunt=clean');
});
