"""ResourceQuotas and LimitRanges, which bound what a namespace consumes."""
