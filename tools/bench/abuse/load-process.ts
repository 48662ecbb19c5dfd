/** Puts one load on a server until its parent disconnects. Arguments: the load's name, and the target as JSON. */
import { startLoad, type Target } from './loads.ts';

const [name, target] = process.argv.slice(2);
process.once('disconnect', () => process.exit());
await startLoad(name!, JSON.parse(target!) as Target, 10).begun;
process.send!('begun');
