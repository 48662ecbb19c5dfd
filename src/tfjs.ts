/**
 * Jobs and strategies of your own in TensorFlow.js. The types of that library need `skipLibCheck` in your tsconfig.json.
 *
 * @module orrery/tfjs
 */
export { tfjsJobs, tfjsStrategies } from './apps/learning/tfjs/start-jobs.ts';
export type { TfjsTools } from './apps/learning/tfjs/job-types.ts';
