; x y -> w
; Fits x · w to y by 200 steps of gradient descent, with a checkpoint after each.
; x has a row of small integers for each sample, and y is a column of integers. w has 8 bits behind the point: 256 is 1.
  push 8
  shl
  store y
  store x
  push 0              ; w starts as a column of zeros
  load x
  dim 1
  push 1
  fill 2
  store w
  push 200
  store left
step:
  load w
  load x
  load x
  load w
  matmul nn           ; predictions
  load y
  sub                 ; errors
  matmul tn           ; gradient: x transposed, times the errors
  push 4096           ; the rate 1/16, with 16 bits behind the point
  mulfix 16
  sub
  store w
  load left
  push 1
  sub
  dup
  store left
  checkpoint
  jumpif step
  load w
