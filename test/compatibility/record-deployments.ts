/** Deploys networks with a release, and lets them work until they have state. */
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parse } from 'yaml';
import {
  askSums,
  callTally,
  findNodes,
  findSites,
  inMarket,
  listReleasedFigures,
  nodeFolders,
  portCount,
  postLine,
  readReleases,
  swarmData,
} from './deployments.ts';
import { waitUntil, type Release } from './release.ts';

async function startNodes(release: Release, folders: readonly string[]): Promise<void> {
  await Promise.all(folders.map((folder) => release.start(`node --config ${folder}/node.yaml`, /begins/u)));
}

/** Three nodes in one process give each other 1, 10 and 100. */
export async function recordMachine(release: Release, firstPort: number): Promise<object> {
  await release.run(`deploy scenarios/machine.yaml --target systemd --out machine --port ${firstPort}`);
  await release.start(`node --config ${nodeFolders.machine}/node.yaml`, /(?:begins[^]*){3}/u);
  for (const [index, amount] of [1, 10, 100].entries()) await callTally('.', index, 'give', { amount });
  await waitUntil(async () => JSON.stringify(await askSums('.')).match(/tally/gu)?.length === 6);
  return { sums: await askSums('.') };
}

/** Two invited sites finish a private training. The owner of `south` sets no limit, so its budget is then spent. */
export async function recordFederation(release: Release, firstPort: number): Promise<object> {
  await release.run(
    `deploy scenarios/federation.yaml --target systemd --invite worker --out federation --port ${firstPort}`,
  );
  await startNodes(release, nodeFolders.coordinator);
  const invitations = '../federation/invitations';
  await release.run(`node join ${invitations}/worker-00.invitation --site rows.csv --epsilon-max 2.5`, 'north');
  await release.run(`node join ${invitations}/worker-01.invitation --site rows.csv`, 'south');
  await startNodes(release, nodeFolders.sites);
  await release.run('node training wait --config federation');
  await waitUntil(() => ['north/worker-00', 'south/worker-01'].every((data) => existsSync(`${data}/models/wards`)));
  return {
    roster: await release.ask('node roster --config federation'),
    trainings: await release.ask('node training list --config federation'),
  };
}

/** A stranger, Ada, joins as the only provider, and is paid for a job. */
export async function recordMarket(release: Release, firstPort: number): Promise<object> {
  await release.run('chain init scenarios/market.yaml --net market');
  await release.run(`deploy market/chain.yaml --target systemd --out market --port ${firstPort}`);
  await startNodes(release, nodeFolders.founders);
  const [entrance] = parse(readFileSync(`${nodeFolders.founders[0]}/node.yaml`, 'utf8')).announce;
  const listen = `/ip4/127.0.0.1/tcp/${firstPort + portCount - 1}`;
  await release.start(`market join market/genesis.json ${entrance} --listen ${listen} --net ada`, /A holder/u);
  await release.run(`chain transfer ada/wallets/provider.wallet 1001000 --from founder ${inMarket}`);
  await release.run(postLine('first'));
  await release.run(`market model first --out first.safetensors ${inMarket}`);
  const lines = [
    'market jobs first',
    'chain account ada/wallets/provider.wallet',
    'chain account founder',
    'chain block',
  ];
  const [job, ada, founder, block] = await Promise.all(lines.map((line) => release.ask(`${line} --net market`)));
  return { job, ada, founder, block };
}

/**
 * Two sites with policies finish a private training without a server, and `south` is backed up. A second training is
 * submitted, and the owner of `south` approves it while the registrar is stopped, so that it does not begin.
 */
export async function recordSwarm(release: Release, firstPort: number): Promise<object> {
  const [north, south] = nodeFolders.swarm;
  const waitForQuestion = (training: number): Promise<void> =>
    waitUntil(async () =>
      (await release.run('node training approve', south).catch(String)).includes(`Training ${training} `),
    );

  await release.run(`deploy scenarios/swarm.yaml --target systemd --out swarm --port ${firstPort}`);
  appendFileSync(`${north}/node.yaml`, 'site: ../../../sites/north\n');
  await startNodes(release, [north]);
  mkdirSync(south);
  const flags = `--site ../sites/south --listen /ip4/127.0.0.1/tcp/${firstPort + portCount - 1}`;
  await release.run(`node join ../swarm/invitations/swarm-peer-01.invitation ${flags}`, south);
  await startNodes(release, [south]);
  await waitForQuestion(1);
  await release.run('node training approve 1', south);
  await release.run('node training wait --config swarm');
  await waitUntil(() => Object.values(swarmData).every((data) => existsSync(`${data}/models/wards`)));
  const training = await release.ask('node training list --config swarm');
  await release.run('backup south/node.yaml --out backup');

  await release.run('node training submit scenarios/swarm.yaml --config swarm');
  await waitForQuestion(2);
  const roster = await release.ask('node roster --config swarm');
  await release.stop(north);
  await release.run('node training approve 2', south);
  return { roster, training };
}

/** A server and two devices, which are a user's own roles, are stopped after the second of their four rounds. */
export async function recordLearners(release: Release, firstPort: number): Promise<object> {
  const flags = `--target systemd --out learners --port ${firstPort} --set averaging.haltAt=2`;
  await release.run(`deploy scenarios/devices.yaml ${flags}`);
  await startNodes(release, nodeFolders.devices);
  await release.start(`node --config ${nodeFolders.server}/node.yaml`, /"halted"/u);
  return {};
}

/** Lets `finish` work on the stopped network in `net`, and then puts the network back as it was. */
async function finishCopy(release: Release, net: string, finish: () => Promise<object>): Promise<object> {
  cpSync(net, `${net}.stopped`, { recursive: true });
  const end = await finish().finally(() => release.stop());
  rmSync(net, { recursive: true });
  renameSync(`${net}.stopped`, net);
  return end;
}

/** Journals would be most of the archive. */
async function startNetwork(release: Release, net: string): Promise<void> {
  const start = (folder: string) =>
    release.start(`node --config ${folder}/node.yaml --journal off --log json`, /begins/u);
  await Promise.all(findNodes('.', net).map(start));
}

async function describeSites(release: Release, net: string): Promise<object[]> {
  const describe = async (data: string): Promise<object> => ({
    round: readReleases(data).findLast(({ what }) => what === 'update')!.round,
    account: ((await release.ask(`privacy spent ${data}`)) as { site: object }).site,
    figures: listReleasedFigures(data),
  });
  return Promise.all(findSites('.', net).map(describe));
}

/** Stops a training of two sites when `begin` has led it to round 8. Gives its state then, and how a copy ends. */
async function stopHalfway(release: Release, net: string, begin: () => Promise<unknown>): Promise<object> {
  const leader = findNodes('.', net).find((folder) => /aggregator|server|peer/u.test(folder))!;
  await Promise.all([release.hear(/"what":"update","round":8,/u).then(() => release.stop(leader)), begin()]);
  // A private step that is interrupted is charged twice, and the budget would then not last for the last round.
  await sleep(5_000);
  await release.stop();
  const stopped = await describeSites(release, net);
  const end = await finishCopy(release, net, async () => {
    const [[received]] = await Promise.all([
      release.hear(/"node":"[\w-]*(?:worker|peer)-00","message":"model-received"/u),
      release.hear(
        /"node":"[\w-]*(?:worker|peer)-\d+","message":"the (?:finished model|model of training 2) is in/u,
        2,
      ),
      startNetwork(release, net),
    ]);
    await release.stop();
    const { run, data } = JSON.parse(received!);
    return { network: run, round: data.round, weights: data.weights, sites: await describeSites(release, net) };
  });
  return { stopped, end };
}

/**
 * Deploys trainings/NAME.yaml into nets/NAME, and stops it halfway. With `isByHand`, the nodes name the user's own file
 * in place of the copy that `deploy` has marked with an edition.
 */
export function recordTraining(name: string, { isByHand = false } = {}) {
  return async (release: Release, firstPort: number): Promise<object> => {
    const net = `nets/${name}`;
    await release.run(`deploy trainings/${name}.yaml --target systemd --out ${net} --port ${firstPort}`);
    const folders = findNodes('.', net);
    for (const [index, folder] of folders.filter((one) => /(?:worker|peer)-\d+$/u.test(one)).entries()) {
      appendFileSync(`${folder}/node.yaml`, `site: ../../../../scenarios/sites/${nodeFolders.sites[index]}\n`);
    }
    if (isByHand) {
      for (const file of folders.map((folder) => `${folder}/node.yaml`)) {
        writeFileSync(
          file,
          readFileSync(file, 'utf8').replace('../scenario.yaml', `../../../../trainings/${name}.yaml`),
        );
      }
      for (const file of ['127.0.0.1/scenario.yaml', '.orrery-deploy']) rmSync(`${net}/${file}`);
    }
    return stopHalfway(release, net, () => startNetwork(release, net));
  };
}

/**
 * Two invited sites finish a training of edition 5. A second one without an edition is submitted, approved by the owner
 * of `south`, and stopped halfway.
 */
export async function recordSubmission(release: Release, firstPort: number): Promise<object> {
  const net = 'nets/invited';
  const south = `${net}/sites/south`;
  const approve = async (training: number): Promise<void> => {
    const ask = () => release.run('node training approve', south).catch(String);
    await waitUntil(async () => (await ask()).includes(`Training ${training} `));
    await release.run(`node training approve ${training}`, south);
  };

  await release.run(`deploy trainings/invited.yaml --target systemd --invite worker --out ${net} --port ${firstPort}`);
  await startNetwork(release, net);
  for (const [index, site] of nodeFolders.sites.entries()) {
    const folder = `${net}/sites/${site}`;
    mkdirSync(folder, { recursive: true });
    const policy = folder === south ? ' --policy ../../../../trainings/approval-policy.yaml' : '';
    const flags = `--site ../../../../scenarios/sites/${site}${policy}`;
    await release.run(`node join ../../invitations/worker-0${index}.invitation ${flags}`, folder);
    await release.start(`node --config ${folder}/node.yaml --journal off --log json`, /./u);
  }
  await approve(1);
  await release.run(`node training wait --config ${net}`);
  await release.run(`node training submit trainings/submitted.yaml --config ${net}`);
  return stopHalfway(release, net, () => approve(2));
}

/** A job on two providers is stopped when the ledger has accepted a part of its steps. */
export async function recordJob(release: Release, firstPort: number): Promise<object> {
  const net = 'nets/market-4';
  const flags = `--net ${net} --timeout 400`;
  const askJob = async () => (await release.ask(`market jobs wards --net ${net}`)) as { done: number };
  await release.run(`chain init trainings/market-4.yaml --net ${net}`);
  await release.run(`deploy ${net}/chain.yaml --target systemd --out ${net} --port ${firstPort}`);
  await startNetwork(release, net);
  const job = 'scenarios/sites/north/rows.csv --label outcome --layers 4 --providers 2 --name wards --queue';
  await release.run(`market post ${job} ${flags}`);
  let stopped = await askJob();
  await waitUntil(async () => (stopped = await askJob()).done > 0);
  await release.stop();
  const end = await finishCopy(release, net, async () => {
    await startNetwork(release, net);
    await waitUntil(() => askJob().then(Boolean, () => false));
    await release.run(`market model wards --out job.safetensors ${flags}`);
    return askJob();
  });
  return { stopped, end };
}
