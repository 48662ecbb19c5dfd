/** Every HTTP server of the product, started with given options of its gate, and how to ask it. */
import { expect, onTestFinished } from 'vitest';
import { trainingWork } from '../../../src/actors/learning/training-work.ts';
import { loadModel, type LoadedModel } from '../../../src/analysis/check/load-model.ts';
import { serveEndpoint } from '../../../src/apps/inference/endpoint.ts';
import { openModel } from '../../../src/apps/inference/language-models/open-model.ts';
import { serveApi } from '../../../src/apps/peers/api-server.ts';
import { readControl } from '../../../src/apps/peers/folder.ts';
import { serveStatus, type View } from '../../../src/apps/tunnels/cli/tunnel/status.ts';
import { serveExplorer } from '../../../src/explorer/explorer-server.ts';
import { Explorer } from '../../../src/explorer/explorer.ts';
import { serveModel } from '../../../src/explorer/model-server.ts';
import type { ControlledNode } from '../../../src/live/node/control/answers.ts';
import { serveControl } from '../../../src/live/node/control/control-server.ts';
import type { GatingOptions } from '../../../src/platform/http/gated-server.ts';
import type { Asked } from '../../../tools/bench/abuse/loads.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

interface Started {
  readonly address: string | number;
  readonly close: () => unknown;
  readonly token?: string;
}

interface ServerCase {
  readonly start: (gating: GatingOptions) => Promise<Started>;
  /** Paths for GET that need no token, and that need it. */
  readonly open?: string;
  readonly read?: string;
  /** A path for POST that needs the token. */
  readonly change?: string;
  /** What the body of a refusal with this published code holds. */
  readonly shape?: (code: string) => object;
}

const token = 'right';
const pageFiles = async () => new Map([['/index.html', { type: 'text/html', bytes: Buffer.from('page') }]]);
const failed = (error: unknown): never => {
  throw error;
};
const healthy = () => ({ checks: [] });
const node: Partial<ControlledNode> = {
  health: healthy,
  readiness: healthy,
  metrics: () => '',
  peers: () => ({ peers: [] }),
};
const openAiCodes: Readonly<Record<string, string>> = {
  RATE_LIMITED: 'rate_limit_exceeded',
  BACKPRESSURE: 'backpressure',
};

const servers: Readonly<Record<string, ServerCase>> = {
  'control API': {
    open: '/metrics',
    read: '/v1/peers',
    change: '/v1/training',
    start: async (gating) => ({
      ...(await serveControl(node as ControlledNode, {
        host: '127.0.0.1',
        port: 0,
        token,
        work: trainingWork,
        gating,
      })),
      token,
    }),
  },
  'peer API': {
    open: '/',
    read: '/openapi.json',
    change: '/v1/node/status',
    shape: (code) => ({ code, error: expect.any(String) }),
    start: async (gating) => {
      const { port, close } = await serveApi({
        port: 0,
        token,
        operations: [],
        call: failed,
        pageFiles,
        failed,
        gating,
      });
      return { address: port, close, token };
    },
  },
  'OpenAI endpoint': {
    open: '/',
    read: '/v1/models',
    change: '/v1/completions',
    shape: (code) => ({ error: { code: openAiCodes[code], param: null, type: expect.stringMatching(/_error$/u) } }),
    start: async (gating) => {
      const { shape, tokenizer } = await openModel('tiny', { environment: {} });
      const model = { name: 'tiny', shape, tokenizer, generate: failed };
      return { ...(await serveEndpoint({ model, port: 0, key: token, pageFiles, failed, gating })), token };
    },
  },
  explorer: {
    open: '/',
    read: '/api/runs',
    change: '/api/jobs',
    start: async (gating) => {
      const engine = { systems: [], dataFolder: undefined, executeScenario: failed, runLine: () => '' };
      const explorer = new Explorer({ root: temporaryFolder(), version: '0', engine });
      const server = await serveExplorer({ explorer, pageFiles, port: 0, gating });
      return { ...server, token: new URL(server.address).searchParams.get('token')! };
    },
  },
  'model server': {
    open: '/0',
    start: async (gating) => {
      const file = 'examples/two-phase-commit.ts';
      return serveModel((await loadModel(file, [])) as LoadedModel, { file, sets: [] }, 0, gating);
    },
  },
  'tunnel status': {
    read: '/',
    change: '/',
    start: async (gating) => {
      const folder = temporaryFolder();
      const close = await serveStatus(folder, async () => ({ end: 'server' }) as View, gating);
      const { port, token: own } = readControl(folder)!;
      return { address: port, close, token: own };
    },
  },
};

export const serverCases = Object.entries(servers).map(([name, server]) => ({ name, ...server }));

/** `honest` is the owner's request where there is a token, and else a guest's. */
export async function startServer(
  { start, open, read }: ServerCase,
  options: GatingOptions,
): Promise<{ port: number; honest: Asked }> {
  const { address, close, token: own } = await start(options);
  onTestFinished(async () => void (await close()));
  const port = typeof address === 'number' ? address : Number(new URL(address).port);
  return {
    port,
    honest: read === undefined ? { path: open! } : { path: read, headers: { authorization: `Bearer ${own}` } },
  };
}
