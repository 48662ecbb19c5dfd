/** `1234567.8` → `1,234,568`, in every locale. */
export const whole = (value: number): string => String(Math.round(value)).replaceAll(/\B(?=(?:\d{3})+$)/gu, ',');
