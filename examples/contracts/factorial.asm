; n -> n!
; 13! does not fit 32 bits, so that input ends in the trap overflow.
  store n
  push 1
next:
  load n
  push 1
  gt
  jumpunless done
  load n
  mul
  load n
  push 1
  sub
  store n
  jump next
done:
  halt
