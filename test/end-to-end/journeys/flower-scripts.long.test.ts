/** From a folder of Flower scripts with a bug to its explanation, and to a clean hunt. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { posixShellWord } from '../../../src/kernel/text/plain-words.ts';
import { needs, python } from '../../support/python.ts';
import { prepareUsers } from './user.ts';

const newUser = prepareUsers();

const server = `
import flwr as fl, numpy as np
first = fl.common.ndarrays_to_parameters([np.zeros(3)])
strategy = fl.server.strategy.FedAvg(min_available_clients=3, initial_parameters=first)
fl.server.start_server(config=fl.server.ServerConfig(num_rounds=3), strategy=strategy)
`;
/** A client that has restarted since `fit` lacks `self.weights`. */
const client = `
import argparse, flwr as fl
parser = argparse.ArgumentParser()
parser.add_argument("--site", type=int, required=True)
target = {1: 4, 2: 8, 3: 12}[parser.parse_args().site]

class Client(fl.client.NumPyClient):
    def fit(self, parameters, config):
        self.weights = (parameters[0] + target) / 2
        return [self.weights], 1, {}

    def evaluate(self, parameters, config):
        return float(target - self.weights.mean()), 1, {}

fl.client.start_numpy_client(server_address="127.0.0.1:8080", client=Client())
`;

test('flower scripts: the commands are guessed, and a hunt finds what a restarted client has lost', async (context) => {
  needs(context, 'flwr');
  const user = newUser();
  for (const folder of ['src', '.venv/bin']) mkdirSync(join(user.folder, folder), { recursive: true });
  writeFileSync(join(user.folder, '.venv/bin/python'), `#!/bin/sh\nexec ${posixShellWord(python)} "$@"\n`, {
    mode: 0o755,
  });
  user.write('src/server.py', server);
  user.write('src/client.py', client);

  async function readOutput(line: string): Promise<string> {
    const { exitCode, stdout, stderr } = await user.start(line).ended;
    expect(exitCode, stderr).toBe(0);
    return stderr + stdout;
  }

  const calm = await readOutput('run . --twice');
  expect(calm).toContain('flower.clients: "python src/client.py --site {number}"');
  expect(calm).toMatch(/metrics.evaluate.loss 1(?:\.0+)?\s/u);

  expect(await user.run('hunt . --first --jobs 1', 20)).toMatch(/no attribute 'weights'.*npx orrery run \. --seed/su);
  expect(await user.run('why')).toContain('File "src/client.py", line 13, in evaluate');

  user.write('src/client.py', client.replace('self.weights.mean', 'parameters[0].mean'));
  const clean = await readOutput('hunt . --seeds 1..20 --jobs 1');
  expect(clean).toContain('next model =');
  expect(clean).toContain('npx orrery hunt . --search guided');
  expect(clean).toContain('hunt=clean');
});
