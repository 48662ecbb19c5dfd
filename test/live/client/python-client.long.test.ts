/** The Python client, against the same scripted answers as the TypeScript client. */
import { cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { needsPython, outputOf, python, pythonClient, runPython } from '../../api/python.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { digest, scriptedNode, scripts } from './scripted-node.ts';

it('the Python client makes the same of every script, and repeats the same requests', async (context) => {
  needsPython(context);
  const { address, asked } = await scriptedNode();
  const lines = await runPython(`
import json
from orrery_client import NodeApiError, NodeClient
for index in range(${scripts.length}):
    node = NodeClient(f"${address}/{index}", "sesame", wait_max=1.5, timeout=60)
    try:
        print(json.dumps(node.chain_possession(account="${digest}")["proof"].hex()))
    except NodeApiError as error:
        waits = {"retryAfterMs": 1000 * (getattr(error, "retry_after", 0) or 0)}
        print(json.dumps({**vars(error), **waits, "error": type(error).__name__, "mayHaveBeenDone": error.may_have_been_done}))
`);
  const got = lines
    .trim()
    .split('\n')
    .map((line, index) => [scripts[index]![0], JSON.parse(line) as unknown, asked[index]]);
  const request = {
    path: '/v1/operations/chain.possession',
    authorization: 'Bearer sesame',
    body: `{"account": "${digest}"}`,
  };
  expect(got).toMatchObject(scripts.map(([title, replies, outcome]) => [title, outcome, replies.map(() => request)]));
  const [first, second] = asked[scripts.findIndex(([title]) => title === 'waits add up')]!;
  expect(second!.atMs - first!.atMs).toBeGreaterThan(900);
});

it('pip installs it by its path, with its types, and it sends bytes and escaped keys', async (context) => {
  for (const module of ['pip', 'setuptools', 'wheel']) needsPython(context, module);
  const [source, target] = [temporaryFolder(), temporaryFolder()];
  cpSync(pythonClient, source, { recursive: true });
  const offline = ['--no-index', '--no-build-isolation', '--disable-pip-version-check'];
  await outputOf(python, '-m', 'pip', 'install', ...offline, '--target', target, source);
  expect(existsSync(join(target, 'orrery_client', 'py.typed'))).toBe(true);
  const { address, asked } = await scriptedNode();
  await runPython(
    `import orrery_client\norrery_client.NodeClient("${address}/0").call("box.put", {"$key": [b"\\x01"]})`,
    target,
  );
  expect(asked[0]).toMatchObject([
    { path: '/v1/operations/box.put', authorization: undefined, body: '{"$$key": [{"$bytes": "01"}]}' },
  ]);
});
