/** A ledger whose participants a test moves, behind the control server of a validator. */
import { writeFileSync } from 'node:fs';
import { digest, type TestChain } from '../../../protocols/chain/ledger/test-chain.ts';
import { command, readJson, ServedLedger, type Said } from '../../chain/cli/served-ledger.ts';

/** `wen` and `sponsor` are names of `ledger.keys` without wallets. `publish` makes a block, and serves it. */
export async function serve<Chain extends TestChain>(market: Chain) {
  const names = ['wen', 'sponsor'].flatMap((name) => [`balances.${name}=1`, `keys.${name}.account="${digest(name)}"`]);
  const served = await ServedLedger.open(...names);
  // The served validators have other vote keys than those of `chain init`, and so another genesis.
  const genesis = served.file('genesis.json');
  writeFileSync(
    genesis,
    JSON.stringify({ ...readJson(genesis), chain: served.id, digest: served.id, set: served.tip.set }),
  );
  const { set } = served.tip;
  const publish = (): void => {
    const { block } = market.block([]);
    const certificate = served.certificateOf(set, market.ledger.digest, block.header.view);
    served.finals.push({ block, certificate, ledger: { ...market.ledger, set } });
  };
  /** Lets the folder name the control server of a node, as a deployed one does. */
  const deploy = (id: string, address: string): void => {
    const configuration = { id, roster: 'roster.json', control: new URL(address).host, tokenFile: 'token' };
    writeFileSync(served.file('README.txt'), '');
    writeFileSync(served.file(`${id}.yaml`), JSON.stringify(configuration));
  };
  deploy('validator-00', served.address);
  const run = (...words: readonly string[]): Promise<Said> => command([...words, '--net', served.folder]);
  return { market, served, publish, deploy, run };
}
