/** The real validator, with the thief of a key as a further adversary. */
import { validator } from '../../../src/actors/chain/validator.ts';
import { defineRole } from '../../../src/authoring/actors/define.ts';
import { keyThief } from './key-thief.ts';

export default defineRole({ ...validator, adversaries: [keyThief] });
