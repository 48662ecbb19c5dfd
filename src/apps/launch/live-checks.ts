/** The checks that ask running nodes. A node that cannot be asked is never taken for healthy. */
import { existsSync } from 'node:fs';
import { counted } from '../../kernel/text/plain-words.ts';
import { ControlClient } from '../../live/client/control-client.ts';
import { NodeApiError, TryLater, Unauthorized, Unwell } from '../../live/client/errors.ts';
import { membersPath, type NodeStatus } from '../../live/node/control/answers.ts';
import { isLoopback } from '../../live/node/control/loopback.ts';
import { readToken } from '../../live/service/configuration/secret-file.ts';
import { readControlAddresses } from '../../live/service/control/control-addresses.ts';
import { toleratedMs } from '../../live/service/monitoring/clock-watch.ts';
import { codeId } from '../../scenario/identity.ts';
import { roleFilesOf } from '../../scenario/roles/role-files.ts';
import { CommandRefused } from '../../terminal/command-refused.ts';
import { controlPortsOf, type DeployedNode, type Deployment } from './deployment.ts';
import { passed, someOf, unchecked, unless, type Outcome } from './outcome.ts';

interface Asked {
  readonly status: NodeStatus;
  /** The checks of its two probes that do not pass. */
  readonly complaints: readonly string[];
  readonly metrics: string;
}

export interface Survey {
  readonly asked: readonly Asked[];
  readonly problems: readonly string[];
  /** The nodes of the roster that did not answer. */
  readonly missing: readonly string[];
  /** The code of this Orrery with the scenario's roles. The soak and the release vouch for no other. */
  readonly code: string;
}

const askedAtOnce = 16;

/** Only addresses on this machine: a file of another machine names ports that another program may have here. */
function addressesOf(node: DeployedNode): string[] {
  const {
    runsIn,
    configuration: { control, announce, data },
  } = node;
  if (runsIn === 'compose') return controlPortsOf(node).flatMap(({ address }) => address ?? []);
  const isHere =
    announce.every((address) => isLoopback(address.split('/')[2] ?? '')) || existsSync(`${data}/node.lock`);
  if (runsIn === 'kubernetes' || control === undefined || !isHere) return [];
  const host = control.host === '0.0.0.0' || control.host === '::' ? '127.0.0.1' : control.host;
  return [`http://${host.includes(':') ? `[${host}]` : host}:${control.port}`];
}

async function complaintsOf(probe: Promise<unknown>): Promise<string[]> {
  try {
    await probe;
    return [];
  } catch (error) {
    if (!(error instanceof Unwell)) throw error;
    return [
      error.checks
        .filter(({ passes }) => !passes)
        .map(({ words }) => words)
        .join('; ') || error.message,
    ];
  }
}

/** Sends the token only to a server that asks for it, or that limits callers without it. */
async function ask(address: string, tokenFile: string | undefined, token?: string): Promise<Asked | string> {
  const client = new ControlClient(address, { token, waitMsMax: tokenFile === undefined ? 5_000 : 0 });
  try {
    const status = await client.status();
    const complaints = [...(await complaintsOf(client.health())), ...(await complaintsOf(client.readiness()))];
    return { status, complaints, metrics: await client.metrics() };
  } catch (error) {
    if (!(error instanceof NodeApiError)) throw error;
    const needsToken = error instanceof Unauthorized || error instanceof TryLater;
    const secret = needsToken && tokenFile !== undefined ? readToken(tokenFile) : undefined;
    return secret?.kind === 'read' ? ask(address, undefined, secret.text) : error.message;
  }
}

/** `further` are control addresses that the operator names, such as forwarded ports. */
export async function survey({ nodes, peers, run, loaded }: Deployment, further: readonly string[]): Promise<Survey> {
  const places = new Map(
    nodes.flatMap((node) => {
      const path = node.isMember === true ? membersPath + node.configuration.id : '';
      return addressesOf(node).map((address) => [address + path, node.tokenFile] as const);
    }),
  );
  for (const place of further) {
    const read = readControlAddresses(place);
    if (read.kind === 'refused') throw new CommandRefused(`--control: ${read.words}`);
    for (const { address } of read.nodes) {
      places.set(address, nodes.find(({ tokenFile }) => tokenFile !== undefined)?.tokenFile);
    }
  }
  const waiting = [...places];
  const answers = [] as (Asked | string)[];
  while (waiting.length > 0) {
    answers.push(...(await Promise.all(waiting.splice(0, askedAtOnce).map((place) => ask(...place)))));
  }
  const all = answers.filter((answer) => typeof answer !== 'string');
  const asked = all.filter(({ status }) => status.run === run);
  const foreign = all
    .filter(({ status }) => status.run !== run)
    .map(({ status }) => `the ${status.node} that answers runs another scenario or roster than these files`);
  const answered = new Set(asked.map(({ status }) => status.node));
  const problems = [...answers.filter((answer) => typeof answer === 'string'), ...foreign];
  const code = codeId(roleFilesOf(loaded.scenario, nodes[0]!.configuration.scenario));
  return { asked, problems, code, missing: peers.map(({ id }) => id).filter((id) => !answered.has(id)) };
}

const unlessMissing = (missing: readonly string[], outcome: Outcome): Outcome =>
  missing.length === 0
    ? outcome
    : unchecked(
        `${someOf(missing)} could not be asked`,
        'start them; for nodes elsewhere, forward their control ports and name those with --control',
      );

export function checkHealth({ asked, problems, missing, code }: Survey): Outcome {
  const others = asked
    .filter(({ status }) => !status.code || !code.startsWith(status.code))
    .map(({ status }) => status.node);
  return unless(
    [
      ...problems,
      ...asked.flatMap(({ status, complaints }) => complaints.map((words) => `${status.node}: ${words}`)),
      ...asked
        .filter(({ status }) => status.reachable === false)
        .map(({ status }) => `peers cannot dial ${status.node}`),
      ...(others.length === 0 ? [] : [`${someOf(others)}: another version of the code runs there than here`]),
    ],
    'start or restart the nodes as README.txt of the deployment says, and read their logs',
    unlessMissing(
      missing,
      passed(`${counted(asked.length, 'node')} of this network answered: healthy, ready, and with this code`),
    ),
  );
}

export function checkClocks({ asked, missing }: Survey): Outcome {
  const offsets = asked.map(({ status: { node }, metrics }) => ({
    node,
    seconds: Math.abs(Number(/^orrery_clock_behind_peers_seconds (\S+)$/mu.exec(metrics)?.[1])),
  }));
  const unknown = offsets.filter(({ seconds }) => Number.isNaN(seconds)).map(({ node }) => node);
  const off = offsets.filter(({ seconds }) => seconds * 1_000 > toleratedMs);
  return unless(
    off.map(({ node, seconds }) => `the clock of ${node} is ${seconds.toFixed(1)} s off those of its peers`),
    'set it by NTP',
    unlessMissing(
      missing,
      unknown.length > 0
        ? unchecked(`${someOf(unknown)} have compared their clocks with no peer`, 'wait until they are connected')
        : passed(`every clock is within ${toleratedMs / 1_000} s of those of its peers`),
    ),
  );
}
