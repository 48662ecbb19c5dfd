/**
 * `orrery serve MODEL`: serves until the user interrupts, which is its normal end. Standard output has one line, with
 * the base URL.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { PortRefused } from '../../../../explorer/loopback.ts';
import { pageFiles } from '../../../../explorer/page-files.ts';
import { parseNodeId } from '../../../../kernel/ids.ts';
import { printable } from '../../../../kernel/text/plain-words.ts';
import { readToken } from '../../../../live/service/configuration/secret-file.ts';
import { readControlAddresses } from '../../../../live/service/control/control-addresses.ts';
import { encodeTokenizer } from '../../../../ml/transformer/manifest-file.ts';
import type { Precision } from '../../../../ml/transformer/shape.ts';
import type { HttpSettings } from '../../../../platform/http/limits.ts';
import { sha256Node } from '../../../../platform/sha256.ts';
import { problemText } from '../../../../scenario/problems.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import { interruption } from '../../../../terminal/interruption.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import { ClientNode, NodeFailed, type NodeModel } from '../../client-node.ts';
import { serveEndpoint } from '../../endpoint.ts';
import { generateHere } from '../../local-model.ts';
import { loadModel, openNamedModel, withModelErrors } from '../infer/local-model.ts';

export interface ServeFlags {
  readonly node?: string;
  readonly tokenFile?: string;
  readonly precision: Precision;
  readonly port: number;
  readonly name?: string;
  readonly keyFile?: string;
  readonly httpLimits?: HttpSettings;
}

const lookEveryMs = 1_000;
const ready = 'Ready.';

export function serve(name: string, flags: ServeFlags, terminal: Terminal): Promise<number> {
  return withModelErrors(terminal, async () => {
    if (flags.node === undefined && flags.tokenFile !== undefined) {
      throw new CommandRefused("--token-file is the token of a --node; the endpoint's own key is --key-file");
    }
    const key = flags.keyFile === undefined ? undefined : secretIn(flags.keyFile);
    const node = flags.node === undefined ? undefined : clientAt(flags.node, flags.tokenFile);
    const model = await openNamedModel(name, terminal);
    const { tokenizer, endTokens } = model;
    const shape = { ...model.shape };
    const tokenizerDigest = sha256Node.hex!(encodeTokenizer(model.tokenizerFiles, shape));
    const adopt = (served: NodeModel): void => {
      const refuse = (what: string): never => {
        throw new CommandRefused(
          `the network serves ${printable(served.name)}, which has ${what} than ${name}: name its model`,
        );
      };
      if (!isDeepStrictEqual(served.shape, model.shape)) refuse('another shape');
      // A chat model has the shape of its base model.
      if (!isDeepStrictEqual(served.endTokens, endTokens)) refuse('other end tokens');
      if ((served.tokenizer ?? tokenizerDigest) !== tokenizerDigest) refuse('another tokenizer or chat template');
      shape.contextTokens = served.contextTokens;
    };
    // If the node does not answer yet, `watch` says why, and compares the models later.
    await node?.describe(terminal.interrupted).then(adopt, () => {});
    const generate =
      node?.generate.bind(node) ?? generateHere(await loadModel(model, flags.precision, terminal), endTokens);
    const endpoint = await serveEndpoint({
      model: { name: flags.name ?? name, shape, tokenizer, generate },
      port: flags.port,
      key,
      pageFiles: () => pageFiles('chat'),
      gating: { settings: flags.httpLimits, log: (line) => terminal.words(line) },
      failed: (error) => terminal.words(`A request failed, which is a bug in Orrery: ${(error as Error).stack}`),
    }).catch((error: unknown) =>
      Promise.reject(error instanceof PortRefused ? new CommandRefused(error.message) : error),
    );
    try {
      terminal.words(`Serving ${flags.name ?? name}. The chat page is at ${endpoint.address}; press Ctrl-C to stop.`);
      terminal.result(`endpoint=${endpoint.address}/v1`);
      await (node === undefined ? interruption(terminal.interrupted) : watch(node, adopt, terminal));
      return exitCodes.pass;
    } finally {
      await endpoint.close();
    }
  });
}

function secretIn(file: string): string {
  const read = readToken(file);
  if (read.kind === 'refused') throw new CommandRefused(problemText(read.problem));
  return read.text;
}

function clientAt(place: string, namedTokenFile: string | undefined): ClientNode {
  const read = readControlAddresses(place);
  if (read.kind === 'refused') throw new CommandRefused(read.words);
  const client = read.nodes.find(({ node }) => node === undefined || parseNodeId(node)?.role === 'inference-client');
  if (client === undefined) {
    throw new CommandRefused(`${place} has no inference-client: add one to the scenario, and deploy it again`);
  }
  const tokenFile = namedTokenFile ?? client.tokenFile ?? read.tokenFile;
  if (tokenFile === undefined) {
    throw new CommandRefused(`the node at ${client.address} needs its token: name the file with --token-file`);
  }
  return new ClientNode(client.address, secretIn(tokenFile));
}

/**
 * Says when the network becomes ready or unready, until the user interrupts. A node that does not answer may be
 * starting.
 */
async function watch(
  node: ClientNode,
  adopt: (served: NodeModel) => void,
  { interrupted, words }: Terminal,
): Promise<void> {
  for (
    let said = '';
    !interrupted.aborted;
    await sleep(lookEveryMs, undefined, { signal: interrupted }).catch(() => {})
  ) {
    const news = await node.describe(interrupted).then(
      (model) => {
        adopt(model);
        return routeWords(model);
      },
      (error: unknown) => {
        if (!(error instanceof NodeFailed)) throw error;
        if ((error.answered ?? 503) < 500 && error.answered !== 409) throw new CommandRefused(error.message);
        return `Not ready. ${error.message}`;
      },
    );
    // The cheapest route changes with every measurement.
    const isSame = news === said || (news.startsWith(ready) && said.startsWith(ready));
    if (!isSame && !interrupted.aborted) words(news);
    said = news;
  }
}

function routeWords({ ready: isReady, route }: NodeModel): string {
  if (!isReady) return 'Not ready. Some layers have too few servers.';
  return `${ready} Layers: ${route.map(({ server, from, to }) => `${from}-${to - 1} on ${server}`).join(', ')}.`;
}
