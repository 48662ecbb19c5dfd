/** The clock that chat templates see outside of scenarios. */
import type { LocalTime } from '../../ml/language/local-time.ts';

export function localNow(): LocalTime {
  const now = new Date();
  return {
    year: now.getFullYear(),
    month: now.getMonth() + 1,
    day: now.getDate(),
    weekday: now.getDay(),
    hour: now.getHours(),
    minute: now.getMinutes(),
    second: now.getSeconds(),
  };
}
