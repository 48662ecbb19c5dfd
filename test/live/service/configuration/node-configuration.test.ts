/** What a live node is told, by a file, the environment and flags, and what it says to wrong words. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  readNodeConfiguration,
  type NodeConfiguration,
  type NodeConfigurationRequest,
} from '../../../../src/live/service/configuration/node-configuration.ts';
import { problemText } from '../../../../src/scenario/problems.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

type Said = Partial<NodeConfigurationRequest> & { readonly text?: string };

const read = ({ text, ...said }: Said, folder = temporaryFolder()) => {
  const file = join(folder, 'node.yaml');
  if (text !== undefined) writeFileSync(file, text);
  const given = text === undefined ? {} : { file };
  return readNodeConfiguration({ flags: {}, environment: {}, hostname: 'laptop', ...given, ...said });
};

const configured = async (said: Said, folder?: string): Promise<NodeConfiguration> => {
  const answer = await read(said, folder);
  if (answer.kind === 'refused') throw new Error(answer.problems.map(problemText).join('\n'));
  return answer.configuration;
};

/** The words of a refusal, with the folder of the file left out. */
const refusal = async (said: Said): Promise<string[]> => {
  const folder = temporaryFolder();
  const answer = await read(said, folder);
  return answer.kind === 'read'
    ? []
    : answer.problems.map((problem) => problemText(problem).replaceAll(`${folder}/`, ''));
};

const least = { scenario: 'calm.yaml', roster: 'roster.json' };

describe('the configuration of a node', () => {
  it('needs a node, a scenario and a roster, and has a default for the rest', async () => {
    expect(await configured({ flags: { id: 'worker-03', ...least } })).toEqual({
      id: 'worker-03',
      scenario: 'calm.yaml',
      roster: 'roster.json',
      set: [],
      seed: undefined,
      data: join('nodes', 'worker-03'),
      listen: ['/ip4/0.0.0.0/tcp/4001'],
      announce: [],
      bootstrap: [],
      relay: 'off',
      networkKey: undefined,
      journal: 'write',
      journalMax: 4 * 1_024 ** 3,
      start: 'now',
      control: { host: '127.0.0.1', port: 7070 },
      tokenFile: undefined,
      log: 'text',
      logLevel: 'info',
    });
    const ways = (name: string, variable: string): string =>
      `set it with ${name} in the file, --${name} or ORRERY_NODE_${variable}`;
    expect(await refusal({})).toEqual([
      `the configuration of the node: no node is named: ${ways('id', 'ID')}, or by role and index`,
      `the configuration of the node: no scenario is named: ${ways('scenario', 'SCENARIO')}`,
      `the configuration of the node: no roster is named: ${ways('roster', 'ROSTER')}`,
    ]);
  });

  it('hears flags before the environment, and that before the file, whose paths are seen from its folder', async () => {
    const folder = temporaryFolder();
    const text =
      'id: worker-01\nscenario: calm.yaml\nroster: /etc/roster.json\nseed: 4\njournal: fsync\nlog: json\ncontrol: off\n';
    const environment = {
      ORRERY_NODE_ROLE: 'aggregator',
      ORRERY_NODE_INDEX: '2',
      ORRERY_NODE_SEED: '5',
      ORRERY_NODE_LOG: 'text',
      ORRERY_NODE_BOOTSTRAP: '/dns4/a/tcp/1, /dns4/b/tcp/1',
      ORRERY_NODE_SET: 'network={ loss: 1%, profile: lan }\ntraining.rounds=3',
      ORRERY_NODE_DATA: '',
    };
    const flags = { seed: '6', listen: ['/ip4/127.0.0.1/tcp/0'], set: [] };
    const configuration = await configured({ text, environment, flags }, folder);
    expect(configuration).toMatchObject({
      id: 'aggregator-02',
      scenario: join(folder, 'calm.yaml'),
      roster: '/etc/roster.json',
      seed: 6,
      journal: 'fsync',
      log: 'text',
      data: join('nodes', 'aggregator-02'),
      bootstrap: ['/dns4/a/tcp/1', '/dns4/b/tcp/1'],
      listen: ['/ip4/127.0.0.1/tcp/0'],
      set: ['network={ loss: 1%, profile: lan }', 'training.rounds=3'],
      control: undefined,
    });
    expect((await configured({ text, environment, flags: { id: 'worker-09' } })).id).toBe('worker-09');
    const file = join(folder, 'node.yaml');
    expect((await configured({ environment: { ORRERY_NODE_CONFIG: file } })).scenario).toBe(join(folder, 'calm.yaml'));
  });

  it('adds the values of `set` from the environment and the flags to those of the file', async () => {
    const given = {
      environment: { ORRERY_NODE_SET: 'training.rounds=4' },
      flags: { id: 'worker-01', ...least, set: ['training.rounds=5'] },
    };
    const { set } = await configured({ ...given, text: 'set: [training.rounds=3, training.batch=8]\n' });
    expect(set).toEqual(['training.rounds=3', 'training.batch=8', 'training.rounds=4', 'training.rounds=5']);
    const single = await configured({ ...given, text: 'set: training.batch=8\n' });
    expect(single.set).toEqual(['training.batch=8', 'training.rounds=4', 'training.rounds=5']);
  });

  it('learns that its link is metered, and with what allowance', async () => {
    const flags = { id: 'worker-03', ...least };
    expect((await configured({ flags: { ...flags, metered: '2 KiB' } })).link).toEqual({
      isMetered: true,
      allowanceBytes: 2_048,
    });
    expect((await configured({ flags, text: 'metered: on' })).link).toEqual({ isMetered: true, allowanceBytes: null });
    const environment = { ORRERY_NODE_METERED: 'off' };
    expect((await configured({ flags, environment })).link).toEqual({ isMetered: false, allowanceBytes: null });
    expect(await refusal({ flags, text: 'metered: maybe' })).toEqual([
      expect.stringContaining('metered: unknown word "maybe"'),
    ]);
  });

  it('takes its number from the host name where it is asked to', async () => {
    const flags = { role: 'worker', index: 'hostname', ...least };
    expect((await configured({ flags, hostname: 'calm-worker-3' })).id).toBe('worker-03');
    expect((await configured({ flags, hostname: 'calm-worker-2999.calm-worker.default.svc' })).id).toBe('worker-2999');
    const words = 'the host name "laptop" does not end in a dash and a number, as that of a pod does: write the number';
    expect(await refusal({ flags })).toEqual([`--index: index: ${words}`]);
  });

  it('names the place of what is wrong, and the nearest right word', async () => {
    const text =
      'id: worker-1\nscenario: calm.yaml\nroster: roster.json\nlisen: []\nrelay: sevre\nlisten: [/ip4/999.0.0.1/tcp/1]\n';
    expect(await refusal({ text, flags: { seed: 'x' }, environment: { ORRERY_NODE_JORNAL: 'write' } })).toEqual([
      'node.yaml:1:1: id: expected a node such as worker-03: its role, a dash and at least two digits, got "worker-1"',
      'node.yaml:4:1: lisen: unknown key "lisen"; did you mean "listen"?',
      'node.yaml:5:1: relay: unknown word "sevre": expected serve, use, off; did you mean "serve"?',
      expect.stringMatching(
        /^node\.yaml:6:10: listen\.0: expected an address over TCP such as .*, got "\/ip4\/999\.0\.0\.1\/tcp\/1"$/u,
      ),
      'ORRERY_NODE_JORNAL: no node reads this variable; did you mean "ORRERY_NODE_JOURNAL"?',
      '--seed: seed: expected a number, got "x"',
    ]);
    expect(await refusal({ text: '- a list' })).toEqual([
      'node.yaml:1:1: expected keys and values, such as id: worker-03',
    ]);
    expect(await refusal({ text: 'id: worker-03\nrole: worker', flags: least })).toEqual([
      'node.yaml:1:1: id: conflicts with role and index: give either id, or role and index',
    ]);
    const half = '--role: role: does not identify a node by itself: set index too';
    expect(await refusal({ flags: { role: 'worker', ...least } })).toEqual([half]);
    expect(await refusal({ flags: { role: 'No Role', index: '1', ...least } })).toEqual([
      '--role: role: "No Role" is not a valid role name',
    ]);
  });

  it('serves other machines only behind a token', async () => {
    const flags = { id: 'worker-03', control: '0.0.0.0:7070', ...least };
    expect(await refusal({ flags })).toEqual([
      expect.stringContaining('0.0.0.0:7070 is open to other machines: they must send a token'),
    ]);
    expect((await configured({ flags: { ...flags, tokenFile: 'token' } })).control).toEqual({
      host: '0.0.0.0',
      port: 7070,
    });
    expect((await configured({ flags: { ...flags, control: '[::1]:80' } })).control).toEqual({ host: '::1', port: 80 });
    expect(await refusal({ flags: { ...flags, control: '7070' } })).toEqual([
      expect.stringContaining('expected a host and a port'),
    ]);
  });

  it('ignores what Kubernetes says of a service of that name', async () => {
    const environment = {
      ORRERY_NODE_SERVICE_HOST: '10.0.0.1',
      ORRERY_NODE_SERVICE_PORT_CONTROL: '7070',
      ORRERY_NODE_PORT: 'tcp://10.0.0.1:7070',
      ORRERY_NODE_PORT_7070_TCP_ADDR: '10.0.0.1',
    };
    expect((await configured({ environment, flags: { id: 'worker-03', ...least } })).id).toBe('worker-03');
  });
});
