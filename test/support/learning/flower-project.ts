/** A small Flower project of a user. Its strategy reads every reply, although one may be an error. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { assert } from '../../../src/kernel/assert.ts';

const files = {
  'pyproject.toml': `[project]
name = "Ward_Means"
version = "1.0.0"
dependencies = ["flwr"]

[tool.flwr.app]
publisher = "wards"

[tool.flwr.app.components]
serverapp = "wards.server_app:app"
clientapp = "wards.client_app:app"

[tool.flwr.app.config]
num-server-rounds = 3

[tool.flwr.federations]
default = "local"

[tool.flwr.federations.local]
options.num-supernodes = 3
`,
  'wards/__init__.py': '',
  'wards/server_app.py': `import numpy as np
from flwr.app import ArrayRecord
from flwr.serverapp import ServerApp
from flwr.serverapp.strategy import FedAvg

app = ServerApp()


class WithoutOutliers(FedAvg):
    def aggregate_train(self, server_round, replies):
        kept = []
        for reply in replies:
            if reply.content["metrics"]["loss"] < 100:
                kept.append(reply)
        return super().aggregate_train(server_round, kept)


@app.main()
def main(grid, context):
    rounds = context.run_config["num-server-rounds"]
    result = WithoutOutliers(fraction_evaluate=0).start(grid, ArrayRecord([np.zeros(2)]), rounds)
    np.savez("means.npz", *result.arrays.to_numpy_ndarrays())
`,
  'wards/client_app.py': `import numpy as np
from flwr.app import ArrayRecord, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp

app = ClientApp()


@app.train()
def train(message, context):
    rows = np.random.normal(3 + context.node_config["partition-id"], size=(20, 2))
    means = (message.content["arrays"].to_numpy_ndarrays()[0] + rows.mean(axis=0)) / 2
    metrics = MetricRecord({"loss": float(np.mean((rows - means) ** 2)), "num-examples": len(rows)})
    return Message(RecordDict({"arrays": ArrayRecord([means]), "metrics": metrics}), reply_to=message)
`,
};

/** Writes the project into a folder, and returns that folder. */
export function writeFlowerProject(folder: string): string {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

/** Puts a text before the first occurrence of `place` in a file of the project. */
export function insertBefore(folder: string, name: string, place: string, text: string): void {
  const before = readFileSync(join(folder, name), 'utf8');
  assert(before.includes(place), `${name} has "${place}"`);
  writeFileSync(join(folder, name), before.replace(place, text + place));
}

/** Removes the bug. */
export function mendFlowerProject(folder: string): void {
  insertBefore(folder, 'wards/server_app.py', 'reply.content', 'not reply.has_error() and ');
}
