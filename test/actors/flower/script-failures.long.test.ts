/** What the user of scripts is told when they fail. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orreryHere } from '../../support/orrery-here.ts';
import { needs } from '../../support/python.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { useFlower } from './planted-runs.ts';

useFlower();

const server = `import flwr as fl
fl.server.start_server(config=fl.server.ServerConfig(num_rounds=1))
`;
const site = `import logging, sys, flwr as fl, numpy as np
class Site(fl.client.NumPyClient):
    def get_parameters(self, config):
        return [np.zeros(2)]
    def fit(self, parameters, config):
        return [parameters[0] + 1], 1, {}
`;
const connect = 'fl.client.start_client(server_address="127.0.0.1:0", client=Site().to_client())\n';
const scenario = 'flower: { project: ., server: server.py, clients: client.py }\nnodes: { supernode: 2 }\n';

async function orreryOn(files: Record<string, string>, line: string) {
  const folder = temporaryFolder();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const { exitCode, stdout, stderr } = await orreryHere(line.split(' '), { folder });
  return { exitCode, output: stderr + stdout };
}

test.for([
  ['print("Run prepare.py first")', 'ended without starting Flower'],
  ['logging.error("Run prepare.py first"); sys.exit(1)', 'raised SystemExit'],
])('a client that gives up by %s is quoted', async ([statement, cause]) => {
  const files = { 'server.py': server, 'client.py': `${site}${statement}\n`, 'app.yaml': scenario };
  const { exitCode, output } = await orreryOn(files, 'run app.yaml --no-report');
  expect(exitCode).toBe(2);
  expect(output).toContain(cause);
  expect(output).toMatch(/The script had printed:\n.*Run prepare.py first/u);
});

test("an exception in a simulation's own script has its line", async (context) => {
  needs(context, 'cloudpickle');
  const start = 'fl.simulation.start_simulation(client_fn=lambda context: Site().to_client(), num_clients=2)\n';
  const files = {
    'main.py': site.replace('+ 1', '+ config["rate"]') + start,
    'app.yaml': 'flower: { project: ., simulation: main.py }\nnodes: { supernode: 2 }\n',
  };
  expect((await orreryOn(files, 'run app.yaml --no-report')).output).toContain('KeyError at main.py:6');
});

test('a hunt accepts the failed request for the first model, unless a key says otherwise', async () => {
  const outage = 'chaos: false\nfaults: [{ id: outage, at: 10s, kill: { supernode: 2 }, restart: 5s }]\n';
  const files = { 'server.py': server, 'client.py': site + connect, 'app.yaml': scenario + outage };
  const line = 'hunt app.yaml --seeds 1..1 --jobs 1';

  const accepted = await orreryOn(files, line);
  expect(accepted.output).toMatch(/known +in 1 run, first with seed 1: .*Give the strategy initial_parameters/u);
  expect(accepted.exitCode).toBe(0);

  const found = await orreryOn(files, `${line} --set flower.knownFailures=false`);
  expect(found.exitCode).toBe(20);
  expect(found.output).toContain('GrpcBridgeClosed');
});
