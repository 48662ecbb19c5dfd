/** `orrery ui FOLDER` for a chain: the market's pages, from the verified state. A chain need not have a market. */
import { join } from 'node:path';
import { marketMenu, marketPageAt } from '../../../../actors/market/explorer/pages.ts';
import type { LiveReading, LiveView } from '../../../../explorer/live-view.ts';
import { printable } from '../../../../kernel/text/plain-words.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import { localNamesOf } from '../../../chain/cli/accounts.ts';
import { readFile } from '../../../chain/cli/files.ts';
import type { Call, ChainFlags } from '../../../chain/cli/flags.ts';
import { ChainFailed } from '../../../chain/cli/outcomes.ts';
import { chooseSources, openReader, ownVerifier, Reader } from '../../../chain/cli/reader.ts';
import { readState } from '../../../chain/cli/state.ts';
import { marketView } from '../chain/market.ts';
import { overviewOfState } from './from-state.ts';

/** A validator that is cut off from the others still answers, with an old block. */
const stillMsMax = 30_000;

export async function liveChainView(folder: string, flags: ChainFlags, surroundings: Surroundings): Promise<LiveView> {
  const { terminal } = surroundings;
  const call: Call = { ...surroundings, flags: { ...flags, net: folder }, views: [marketView] };
  const { chain } = await readFile('checkpoint', join(folder, 'genesis.json'));
  const given = await ownVerifier(call);
  if (given !== undefined && given.anchor.chain !== chain) {
    throw new CommandRefused(`${flags.checkpoint} is a checkpoint of another chain than that of ${folder}`);
  }
  const names = localNamesOf(call);
  let newest = { height: -1, sinceMs: 0 };

  async function read(): Promise<LiveReading> {
    const { validators, own } = await chooseSources(call);
    const { validator, status, verifier } = await openReader(validators, given ?? own, chain);
    const reader = new Reader(validator, status, verifier, call.views);
    const overview = overviewOfState(await readState(reader), call.views, names);
    if (overview.height > newest.height) newest = { height: overview.height, sinceMs: terminal.nowMs() };
    const stillMs = terminal.nowMs() - newest.sinceMs;
    return {
      source: reader.shown({}, []).lines.join(' '),
      warning: stillMs < stillMsMax ? null : `The chain has shown no new block for ${Math.floor(stillMs / 1_000)} s.`,
      page: (path) => marketPageAt(overview, path),
    };
  }

  return { title: `Chain ${chain.slice(0, 12)}`, menu: marketMenu, read: () => read().catch(failureWords) };
}

function failureWords(error: unknown): string {
  if (!(error instanceof ChainFailed || error instanceof CommandRefused)) throw error;
  const isSilent = error instanceof ChainFailed && error.kind === 'unavailable';
  return `The chain cannot be ${isSilent ? 'reached' : 'read'}: ${printable(error.message)}`;
}
